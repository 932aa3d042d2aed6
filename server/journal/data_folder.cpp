// SPDX-License-Identifier: Apache-2.0
#include "server/journal/data_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>
#include <zlib.h>

#include <array>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "server/journal/sql.h"

namespace tessera::server {
namespace {

constexpr int kFileMode = 0640;

/// A new folder must outlive a power cut too.
void make_folder(const std::filesystem::path& path) {
  std::error_code fault;
  if (std::filesystem::exists(path, fault)) return;
  make_folder(path.parent_path());
  std::filesystem::create_directory(path, fault);
  if (fault) throw StoreFault{"cannot be created: " + fault.message(), ErrorCode::kNoRoom};
  const int parent = open(path.parent_path().c_str(), O_RDONLY | O_CLOEXEC);
  if (parent < 0) return;
  fsync(parent);
  close(parent);
}

}  // namespace

void Link::add(std::string_view bytes) {
  if (!bytes.empty())
    crc = crc32_z(crc, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
}

void Link::add(const Row& row) {
  std::array<char, 64> numbers{};  // three of 20 digits, each with a space
  char* end = numbers.data();
  const auto put = [&](auto number) {
    end = std::to_chars(end, end + 20, number).ptr;
    *end++ = ' ';
  };
  put(row.seq);
  put(row.cycle);
  put(row.time);
  add(std::string_view(numbers.data(), end));
  add(row.kind);
  add(row.body);
  seq = row.seq;
}

DataFolder::DataFolder(std::string path, bool creates) : path_(std::move(path)) {
  if (creates) make_folder(std::filesystem::absolute(path_));
  if (!creates && access(journal().c_str(), F_OK) != 0)
    throw StoreFault{"holds no journal", ErrorCode::kNotFound};
  // The lock is on the folder itself, so it needs no right to write. The file only names the pid.
  lock_ = open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (lock_ < 0) throw StoreFault{std::strerror(errno), ErrorCode::kNoRoom};
  if (flock(lock_, (creates ? LOCK_EX : LOCK_SH) | LOCK_NB) != 0) {
    close(lock_);
    std::string pid;
    std::ifstream(path_ + "/lock") >> pid;
    throw StoreFault{"is in use by process " + pid, ErrorCode::kConflict};
  }
  std::ofstream(path_ + "/lock") << getpid() << "\n";
}

DataFolder::~DataFolder() {
  for (const int file : {watermark_, lock_}) {
    if (file >= 0) close(file);
  }
}

bool DataFolder::writable() const {
  return access(path_.c_str(), W_OK) == 0 &&
         (access(journal().c_str(), W_OK) == 0 || errno == ENOENT);
}

Link DataFolder::watermark() const {
  Link mark;
  std::uint64_t both = 0;
  std::ifstream(path_ + "/watermark") >> mark.seq >> mark.crc >> both;
  return both == (mark.seq ^ mark.crc) ? mark : Link();
}

void DataFolder::set_watermark(const Link& link) {
  constexpr std::size_t kLength = 64;
  if (watermark_ < 0)
    watermark_ = open((path_ + "/watermark").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, kFileMode);
  // The third number shows a torn write.
  std::string text = std::to_string(link.seq) + " " + std::to_string(link.crc) + " " +
                     std::to_string(link.seq ^ link.crc);
  text.resize(kLength, ' ');
  [[maybe_unused]] const ssize_t written = pwrite(watermark_, text.data(), text.size(), 0);
}

}  // namespace tessera::server
