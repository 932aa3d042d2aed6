// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/ports/credentials.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstring>
#include <fstream>
#include <nlohmann/json.hpp>

#include "ingest/fields/timestamp.h"
#include "server/api/api_json.h"
#include "server/http/clocks.h"
#include "server/kubernetes/ports/runtime.h"

namespace tessera::kubernetes {
namespace {

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

/// Returns errno, or 0. The child gets no stdin and no other file of ours but stderr.
int start_plugin(ExecPlugin plugin, int output, pid_t& child) {
  const std::vector<std::string> own = plugin.environment;
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view name(*each, std::strcspn(*each, "=") + 1);
    if (std::none_of(own.begin(), own.end(),
                     [&](const auto& set) { return set.starts_with(name); }))
      plugin.environment.emplace_back(*each);
  }
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  const int fault =
      posix_spawnp(&child, plugin.command[0].c_str(), &files, &attributes,
                   pointers_to(plugin.command).data(), pointers_to(plugin.environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  return fault;
}

/// What the plugin prints.
Result<std::string> run_plugin(const ExecPlugin& plugin, std::int64_t timeout) {
  constexpr std::size_t kMostBytes = std::size_t{1} << 20U;
  constexpr int kPollMilliseconds = 10;
  const auto failure = [&](const std::string& why) {
    return fail(ErrorCode::kInvalidInput, "exec plugin " + plugin.command[0] + ": " + why);
  };
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return failure(std::strerror(errno));
  pid_t child = 0;
  const int fault = start_plugin(plugin, ends[1], child);
  close(ends[1]);
  if (fault != 0) {
    close(ends[0]);
    const bool has_hint = fault == ENOENT && !plugin.install_hint.empty();
    return failure(std::strerror(fault) + (has_hint ? ". " + plugin.install_hint : ""));
  }
  const std::int64_t began = steady_nanoseconds();
  std::string text;
  int status = 0;
  bool ended = false;
  for (pollfd output{ends[0], POLLIN, 0};
       steady_nanoseconds() - began < timeout && text.size() < kMostBytes;) {
    if (std::array<char, 4096> piece{}; poll(&output, 1, kPollMilliseconds) > 0) {
      const ssize_t size = read(ends[0], piece.data(), piece.size());
      if (size > 0) text.append(piece.data(), static_cast<std::size_t>(size));
      if (size == 0) output.fd = -1;
    } else if (ended) {
      break;
    } else {
      ended = waitpid(child, &status, WNOHANG) != 0;
    }
  }
  close(ends[0]);
  if (!ended) {
    kill(child, SIGKILL);
    waitpid(child, nullptr, 0);
    return failure(text.size() >= kMostBytes
                       ? "it printed more than 1 MiB"
                       : "it took more than " + std::to_string(timeout / kSecond) + " seconds");
  }
  if (status == 0) return text;
  return failure(WIFEXITED(status) ? "it ended with exit " + std::to_string(WEXITSTATUS(status))
                                   : "a signal ended it");
}

bool key_matches_certificate(const http::Channel& channel) {
  const auto reader_of = [](const std::string& pem) {
    return std::unique_ptr<BIO, decltype(&BIO_free)>(BIO_new_mem_buf(pem.c_str(), -1), BIO_free);
  };
  std::string no_password;  // Without one, OpenSSL would ask at the terminal.
  X509* certificate =
      PEM_read_bio_X509(reader_of(channel.certificate).get(), nullptr, nullptr, no_password.data());
  EVP_PKEY* key =
      PEM_read_bio_PrivateKey(reader_of(channel.key).get(), nullptr, nullptr, no_password.data());
  const bool matches =
      certificate != nullptr && key != nullptr && X509_check_private_key(certificate, key) == 1;
  X509_free(certificate);
  EVP_PKEY_free(key);
  ERR_clear_error();
  return matches;
}

}  // namespace

Credentials::Credentials(Access access, std::int64_t plugin_timeout)
    : access_(std::move(access)),
      plugin_timeout_(plugin_timeout),
      current_{access_.token, std::make_shared<http::Channel>(access_.channel)} {}

Result<Credentials::Current> Credentials::get() {
  const std::lock_guard lock(mutex_);
  // Many requests fail at once. They must not start a plugin each.
  const bool rests = access_.exec && std::abs(wall_time() - renewed_) < kSecond;
  if (wall_time() >= expires_ && !rests) {
    renewal_ = renew();
    renewed_ = wall_time();
  }
  if (!renewal_) return fail(renewal_.error());
  if (current_.token.find_first_of("\r\n") != std::string::npos)
    return fail(ErrorCode::kInvalidInput, "the token has a line break");
  return current_;
}

void Credentials::expire() {
  const std::lock_guard lock(mutex_);
  expires_ = 0;
}

/// While only one of the two files has been replaced, the last pair stays.
void Credentials::reload_certificate() {
  if (access_.certificate_file.empty() && access_.key_file.empty()) return;
  auto channel = std::make_shared<http::Channel>(*current_.channel);
  channel->certificate = small_file(access_.certificate_file).value_or(channel->certificate);
  channel->key = small_file(access_.key_file).value_or(channel->key);
  if (key_matches_certificate(*channel)) current_.channel = std::move(channel);
}

Result<void> Credentials::renew() {
  if (!access_.exec) {
    // While the file is being replaced, the last token stays.
    std::string token;
    if (!access_.token_file.empty() && std::ifstream(access_.token_file) >> token)
      current_.token = token;
    reload_certificate();
    expires_ = wall_time() + 60 * kSecond;
    return {};
  }
  const Result<std::string> printed = run_plugin(*access_.exec, plugin_timeout_);
  if (!printed) return fail(printed.error());
  const api::Json answer = api::json_of(*printed);
  const std::string token = api::text_at(answer, "status.token"),
                    certificate = api::text_at(answer, "status.clientCertificateData");
  if (token.empty() && certificate.empty())
    return fail(ErrorCode::kInvalidInput,
                "exec plugin " + access_.exec->command[0] +
                    ": it printed no ExecCredential with a token or certificate");
  current_.token = token;
  if (!certificate.empty()) {
    auto channel = std::make_shared<http::Channel>(access_.channel);
    channel->certificate = certificate;
    channel->key = api::text_at(answer, "status.clientKeyData");
    current_.channel = std::move(channel);
  }
  expires_ = ingest::parse_timestamp(api::text_at(answer, "status.expirationTimestamp"))
                 .value_or(INT64_MAX);
  return {};
}

}  // namespace tessera::kubernetes
