// SPDX-License-Identifier: Apache-2.0
#include "server/journal/data_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "server/journal/sql.h"

namespace tessera::server {
namespace {

// The journal holds every object as it was applied, with the environment of each pod.
constexpr mode_t kFileMode = 0600, kFolderMode = 0700;

/// A new folder must outlive a power cut too.
void make_folder(const std::filesystem::path& path, mode_t mode) {
  std::error_code fault;
  if (std::filesystem::exists(path, fault)) return;
  make_folder(path.parent_path(), ACCESSPERMS);
  if (mkdir(path.c_str(), mode) != 0 && errno != EEXIST)
    throw StoreFault{std::string("cannot be created: ") + std::strerror(errno), ErrorCode::kNoRoom};
  const int parent = open(path.parent_path().c_str(), O_RDONLY | O_CLOEXEC);
  if (parent < 0) return;
  fsync(parent);
  close(parent);
}

/// Closes a file that is open to everybody. One that only a group shares stays as it is.
void make_private(const std::string& file) {
  struct stat found = {};
  if (stat(file.c_str(), &found) == 0 && (found.st_mode & S_IRWXO) != 0)
    chmod(file.c_str(), found.st_mode & S_IRWXU);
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
  if (creates) make_folder((std::filesystem::absolute(path_) / "").parent_path(), kFolderMode);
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
  if (!creates) return;
  for (const char* name : {"/journal.db", "/journal.db-wal", "/watermark"})
    make_private(path_ + name);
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

std::string DataFolder::set_aside() const {
  std::string aside = path_ + "/damaged";
  make_folder(std::filesystem::absolute(aside), kFolderMode);
  for (const char* name : {"/watermark", "/journal.db-wal", "/journal.db-shm", "/journal.db"}) {
    unlink((aside + name).c_str());
    if (rename((path_ + name).c_str(), (aside + name).c_str()) != 0 && errno != ENOENT)
      throw StoreFault{std::string("the journal cannot be moved: ") + std::strerror(errno),
                       ErrorCode::kNoRoom};
  }
  return aside;
}

std::uint64_t DataFolder::log_id() const {
  struct stat found = {};
  return stat((journal() + "-wal").c_str(), &found) == 0 ? found.st_ino : 0;
}

std::int64_t DataFolder::free_bytes() const {
  constexpr std::uint64_t kUnknown = std::uint64_t{1} << 60U;
  struct statvfs disk = {};
  const bool known = fstatvfs(lock_, &disk) == 0 && disk.f_blocks > 0;
  return static_cast<std::int64_t>(known ? std::min(kUnknown, disk.f_bavail * disk.f_frsize)
                                         : kUnknown);
}

void DataFolder::refuse_lone_log() const {
  const auto has_bytes = [](const std::string& file) {
    struct stat found = {};
    return stat(file.c_str(), &found) == 0 && found.st_size > 0;
  };
  if (!has_bytes(journal()) && has_bytes(journal() + "-wal"))
    throw StoreFault{"journal.db is empty or missing, but journal.db-wal is not"};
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
