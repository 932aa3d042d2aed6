// SPDX-License-Identifier: Apache-2.0
// read_path(): turns files, folders and stdin into text for read_text().
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <new>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "ingest/reader/gunzip.h"
#include "ingest/reader/piece_reader.h"
#include "ingest/reader/reader.h"

namespace tessera::reader {
namespace {

namespace fs = std::filesystem;

constexpr off_t kMapFrom = 1 << 20;  // bytes; smaller files are cheaper to copy
constexpr std::size_t kBlock = 256u << 10;

Error file_error(ErrorCode code, const std::string& name, std::string message) {
  return Error{code, std::move(message), Where{name, 0, 0, {}, {}}};
}

Error system_error(const std::string& name, int number) {
  const bool absent = number == ENOENT || number == ENOTDIR;
  return file_error(absent ? ErrorCode::kNotFound : ErrorCode::kInvalidInput, name,
                    std::generic_category().message(number));
}

class Descriptor {
 public:
  explicit Descriptor(int number) : number_(number) {}
  Descriptor(Descriptor&& other) noexcept : number_(other.release()) {}
  Descriptor& operator=(Descriptor&&) = delete;
  ~Descriptor() {
    if (number_ >= 0) close(number_);
  }
  int get() const { return number_; }
  int release() { return std::exchange(number_, -1); }

 private:
  int number_;
};

bool is_gzip(int file) {
  std::array<unsigned char, 2> magic{};
  return pread(file, magic.data(), magic.size(), 0) == 2 && magic[0] == 0x1F && magic[1] == 0x8B;
}

// Text that grows in place: malloc moves large blocks without copying them, where a string would
// hold the text twice.
class Buffer {
 public:
  Buffer() = default;
  Buffer(const Buffer&) = delete;
  Buffer& operator=(const Buffer&) = delete;
  ~Buffer() { std::free(bytes_); }

  std::size_t size() const { return size_; }
  std::string_view text() const { return {bytes_, size_}; }

  /// Room for kBlock bytes behind the text. Throws std::bad_alloc.
  char* room() {
    if (capacity_ - size_ < kBlock) {
      const std::size_t larger = std::max(4 * kBlock, 2 * capacity_);
      void* const bytes = std::realloc(bytes_, larger);
      if (bytes == nullptr) throw std::bad_alloc();
      bytes_ = static_cast<char*>(bytes);
      capacity_ = larger;
    }
    return bytes_ + size_;
  }
  void extend(std::size_t count) { size_ += count; }

 private:
  char* bytes_ = nullptr;
  std::size_t size_ = 0, capacity_ = 0;
};

// Reads until `room` is full or the file ends. Returns the number of bytes, or -1.
ssize_t fill(int file, std::span<char> room) {
  std::size_t size = 0;
  while (size < room.size()) {
    const ssize_t count = read(file, room.data() + size, room.size() - size);
    if (count < 0 && errno != EINTR) return -1;
    if (count == 0) break;
    if (count > 0) size += static_cast<std::size_t>(count);
  }
  return static_cast<ssize_t>(size);
}

// Appends what `produce` writes into the room behind the text. It returns the number of bytes.
template <class Produce>
std::optional<Error> grow(Buffer& text, const std::string& name, const Limits& limits,
                          Produce produce) {
  text.extend(produce(text.room()));
  if (text.size() <= limits.max_unpacked_bytes) return std::nullopt;
  return file_error(
      ErrorCode::kLimit, name,
      "more than " + std::to_string(limits.max_unpacked_bytes) + " bytes: split the input");
}

// Reads plain and packed files and pipes. gzread() is not used, since it skips whatever follows a
// gzip member and is no member.
std::optional<Error> read_blocks(Descriptor file, const std::string& name, const Limits& limits,
                                 Buffer& text) {
  std::vector<char> block(kBlock);
  std::optional<Gunzip> gunzip;
  for (bool first = true;; first = false) {
    const ssize_t count = fill(file.get(), block);
    if (count < 0) return system_error(name, errno);
    if (count == 0) break;
    std::string_view bytes(block.data(), static_cast<std::size_t>(count));
    if (first && bytes.starts_with("\x1F\x8B")) gunzip.emplace();
    for (std::size_t made = kBlock; !bytes.empty() || (gunzip && made == kBlock);) {
      std::optional<Error> error = grow(text, name, limits, [&](char* room) {
        return made = gunzip ? gunzip->unpack(bytes, {room, kBlock})
                             : std::exchange(bytes, {}).copy(room, kBlock);
      });
      if (error) return error;
      if (gunzip && !gunzip->fault().empty())
        return file_error(ErrorCode::kInvalidInput, name, "broken gzip data: " + gunzip->fault());
    }
    if (static_cast<std::size_t>(count) < kBlock) break;  // a terminal would be asked again
  }
  if (gunzip && !gunzip->is_whole())
    return file_error(ErrorCode::kInvalidInput, name, "the gzip data ends too early");
  return std::nullopt;
}

bool read_stream(Descriptor file, const std::string& name, const Limits& limits, Sink& sink,
                 const Cutting& cutting) {
  Buffer text;
  if (std::optional<Error> error = read_blocks(std::move(file), name, limits, text)) {
    sink.error(*std::move(error));
    return false;
  }
  read_text(text.text(), name, limits, sink, cutting);
  return true;
}

// A file in memory as the kernel maps it: pages come and go, so that a file of any size costs
// little.
class MappedFile {
 public:
  MappedFile(int file, std::size_t size)
      : bytes_(mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file, 0)), size_(size) {
    if (*this) madvise(bytes_, size_, MADV_SEQUENTIAL);
  }
  MappedFile(const MappedFile&) = delete;
  MappedFile& operator=(const MappedFile&) = delete;
  ~MappedFile() {
    if (*this) munmap(bytes_, size_);
  }
  explicit operator bool() const { return bytes_ != MAP_FAILED; }
  std::string_view text() const { return {static_cast<const char*>(bytes_), size_}; }

  /// Drops the pages of `part` from memory. A later read gets them from the file again.
  void forget(std::string_view part) const {
    static const auto kPage = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
    const auto offset = static_cast<std::size_t>(part.data() - text().data());
    const std::size_t begin = offset / kPage * kPage;
    const std::size_t end = (offset + part.size()) / kPage * kPage;
    if (begin < end) madvise(static_cast<char*>(bytes_) + begin, end - begin, MADV_DONTNEED);
  }

 private:
  void* bytes_;
  std::size_t size_;
};

bool read_file(const std::string& path, const Limits& limits, Sink& sink, const Cutting& cutting) {
  Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status {};
  if (file.get() < 0 || fstat(file.get(), &status) != 0) {
    sink.error(system_error(path, errno));
    return false;
  }
  if (S_ISREG(status.st_mode) && status.st_size >= kMapFrom && !is_gzip(file.get())) {
    const auto size = static_cast<std::size_t>(status.st_size);
    const MappedFile mapped(file.get(), size);
    if (mapped) {
      read_whole_text(mapped.text(), path, limits, cutting, sink,
                      [&mapped](std::string_view part) { mapped.forget(part); });
      return true;
    }
  }
  return read_stream(std::move(file), path, limits, sink, cutting);
}

bool has_extension(std::string_view name, std::span<const std::string_view> known) {
  if (name.ends_with(".gz")) name.remove_suffix(3);
  return std::any_of(known.begin(), known.end(),
                     [&](std::string_view end) { return name.ends_with(end); });
}

constexpr std::string_view kOfObjects[] = {".yaml", ".yml", ".json", ".jsonl"};
constexpr std::string_view kOfPlainTexts[] = {".conf", ".txt", ".sbatch", ".slurm", ".sh"};

/// For a file of a folder that may hold anything: it counts only if the sink knows its text.
class PlainOnly : public Sink {
 public:
  explicit PlainOnly(Sink& sink) : sink_(sink) {}
  void object(const Object& /*object*/) override {}
  void error(Error /*error*/) override {}
  bool plain_text(std::string_view text, std::string_view file) override {
    if (sink_.plain_text(text, file)) ++known;
    return true;
  }

  std::size_t known = 0;

 private:
  Sink& sink_;
};

// Links to files are followed, links to folders are not: a mounted ConfigMap would be read three
// times, and a loop for ever.
void list_folder(const fs::path& folder, std::vector<std::string>& paths, Sink* sink) {
  std::error_code error;
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    std::error_code ignored;
    const fs::path& path = entry->path();
    if (entry->symlink_status(ignored).type() == fs::file_type::directory) {
      list_folder(path, paths, sink);
    } else if (has_extension(path.native(), kOfObjects) ||
               has_extension(path.native(), kOfPlainTexts)) {
      const fs::file_type type = entry->status(ignored).type();
      const bool broken_link = type == fs::file_type::not_found;
      if (type == fs::file_type::regular || broken_link) paths.push_back(path.native());
    }
  }
  if (error && sink != nullptr) sink->error(system_error(folder.native(), error.value()));
}

/// Faults go to `sink`, unless it is null.
std::vector<std::string> list_files(const std::string& path, Sink* sink) {
  std::error_code error;
  if (!fs::is_directory(path, error)) return {path};
  std::vector<std::string> paths;
  list_folder(path, paths, sink);
  std::sort(paths.begin(), paths.end());
  return paths;
}

}  // namespace

std::vector<std::string> files_of(const std::string& path) {
  if (path == "-") return {};
  std::vector<std::string> files = list_files(path, nullptr);
  std::erase_if(files, [&](const std::string& file) {
    return file != path && !has_extension(file, kOfObjects);
  });
  return files;
}

std::size_t read_path(const std::string& path, const Limits& limits, Sink& sink,
                      const Cutting& cutting) {
  if (path == "-") {
    return read_stream(Descriptor(dup(STDIN_FILENO)), "<stdin>", limits, sink, cutting) ? 1 : 0;
  }
  PlainOnly plain(sink);
  std::size_t read = 0;
  for (const std::string& file : list_files(path, &sink)) {
    if (file != path && !has_extension(file, kOfObjects)) {
      read_file(file, limits, plain, cutting);
    } else if (read_file(file, limits, sink, cutting)) {
      ++read;
    }
  }
  return read + plain.known;
}

}  // namespace tessera::reader
