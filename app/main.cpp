// SPDX-License-Identifier: Apache-2.0
#include <sys/mman.h>
#include <unistd.h>

#include <cstdio>
#include <exception>
#include <new>
#include <string>
#include <string_view>
#include <system_error>

#include "app/command_line.h"
#include "app/console/command_error.h"
#include "app/console/exit_code.h"
#include "app/console/file_writer.h"
#include "app/console/signals.h"
#include "app/console/usage_error.h"
#include "topology/text/printable.h"

namespace {

/// A message that no command caught. It may hold text of the input.
int end_with(tessera::app::Exit exit, const std::string& text) {
  std::fprintf(stderr, "error     %s\n", tessera::printable(text).c_str());
  return static_cast<int>(exit);
}

/// jemalloc crashes in the constructor of a library if it cannot map its first pages. This runs
/// before those constructors.
void require_first_pages(int /*argc*/, char** /*argv*/, char** /*environment*/) {
  constexpr std::size_t kBytes = std::size_t{12} << 20U;
  void* const pages = mmap(nullptr, kBytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (pages != MAP_FAILED) {
    munmap(pages, kBytes);
    return;
  }
  constexpr std::string_view kSaid = "error     not enough memory\n";
  [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, kSaid.data(), kSaid.size());
  _exit(static_cast<int>(tessera::app::Exit::kInternal));
}

[[gnu::used, gnu::section(".preinit_array")]] const auto kBeforeLibraries = require_first_pages;

}  // namespace

int main(int argc, char** argv) {
  using tessera::app::Exit;
  tessera::app::hold_standard_files();
  tessera::app::catch_signals();
  try {
    return tessera::app::run_command_line(argc, argv);
  } catch (const tessera::app::UsageError& error) {
    return end_with(Exit::kUsage, error.what());
  } catch (const tessera::app::CommandError& error) {
    if (*error.what() == '\0') return static_cast<int>(error.exit());  // all is said
    return end_with(error.exit(), error.what());
  } catch (const std::system_error& error) {
    return end_with(Exit::kInternal, error.what());
  } catch (const std::bad_alloc&) {
    std::fputs("error     not enough memory\n", stderr);
    return static_cast<int>(Exit::kInternal);
  } catch (const std::exception& error) {
    return end_with(Exit::kInternal,
                    std::string("internal error, please report it: ") + error.what());
  }
}
