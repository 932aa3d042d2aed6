// SPDX-License-Identifier: Apache-2.0
#include "tests/support/crash/power_cut.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <map>
#include <random>
#include <string>
#include <vector>

namespace tessera::test {
namespace {

constexpr std::size_t kSector = 512;

struct CachedFile {
  /// No bytes: the file is cut at `offset`.
  struct Change {
    std::size_t offset;
    std::string bytes;
  };
  int file = -1;
  std::string content;  // as SQLite sees it
  std::vector<Change> unsynced;

  void reach_disk(const Change& change) const {
    const auto offset = static_cast<off_t>(change.offset);
    if ((change.bytes.empty() ? ftruncate(file, offset)
                              : pwrite(file, change.bytes.data(), change.bytes.size(), offset)) < 0)
      std::abort();
  }
};

struct Handle {
  sqlite3_file base;
  CachedFile* cached;
};

// One thread at a time uses SQLite.
std::map<std::string, CachedFile> cached_files;
std::uint64_t operations_left = 0, cut_seed = 0;

CachedFile& cached(sqlite3_file* file) { return *reinterpret_cast<Handle*>(file)->cached; }

void count_operation() {
  if (operations_left == 0 || --operations_left > 0) return;
  std::mt19937_64 random(cut_seed);
  const std::uint64_t survive = random() % 5;  // of four
  for (auto& [name, file] : cached_files) {
    std::shuffle(file.unsynced.begin(), file.unsynced.end(), random);
    for (CachedFile::Change& change : file.unsynced) {
      const std::size_t to_sector_end =
          kSector - change.offset % kSector + kSector * (random() % 8);
      if (random() % 4 == 0) change.bytes.resize(std::min(change.bytes.size(), to_sector_end));
      if (random() % 4 < survive) file.reach_disk(change);
    }
  }
  raise(SIGKILL);
}

int read_bytes(sqlite3_file* file, void* to, int size, sqlite3_int64 offset) {
  const std::string& content = cached(file).content;
  const auto wanted = static_cast<std::size_t>(size);
  std::memset(to, 0, wanted);
  const std::size_t from = std::min(content.size(), static_cast<std::size_t>(offset));
  return content.copy(static_cast<char*>(to), wanted, from) == wanted ? SQLITE_OK
                                                                      : SQLITE_IOERR_SHORT_READ;
}

int write_bytes(sqlite3_file* file, const void* from, int size, sqlite3_int64 offset) {
  CachedFile& to = cached(file);
  const auto& change = to.unsynced.emplace_back(
      CachedFile::Change{static_cast<std::size_t>(offset),
                         {static_cast<const char*>(from), static_cast<std::size_t>(size)}});
  to.content.resize(std::max(to.content.size(), change.offset + change.bytes.size()));
  to.content.replace(change.offset, change.bytes.size(), change.bytes);
  count_operation();
  return SQLITE_OK;
}

int truncate_at(sqlite3_file* file, sqlite3_int64 size) {
  cached(file).content.resize(static_cast<std::size_t>(size));
  cached(file).unsynced.push_back({static_cast<std::size_t>(size), ""});
  count_operation();
  return SQLITE_OK;
}

int sync_file(sqlite3_file* file, int) {
  count_operation();
  for (const CachedFile::Change& change : cached(file).unsynced) cached(file).reach_disk(change);
  cached(file).unsynced.clear();
  return SQLITE_OK;
}

sqlite3_io_methods methods() {
  sqlite3_io_methods out{};
  out.iVersion = 1;
  out.xClose = [](sqlite3_file*) { return SQLITE_OK; };
  out.xRead = read_bytes;
  out.xWrite = write_bytes;
  out.xTruncate = truncate_at;
  out.xSync = sync_file;
  out.xFileSize = [](sqlite3_file* file, sqlite3_int64* size) {
    return *size = std::ssize(cached(file).content), SQLITE_OK;
  };
  out.xLock = out.xUnlock = [](sqlite3_file*, int) { return SQLITE_OK; };
  out.xCheckReservedLock = [](sqlite3_file*, int* held) { return *held = 0, SQLITE_OK; };
  out.xFileControl = [](sqlite3_file*, int, void*) { return SQLITE_NOTFOUND; };
  out.xSectorSize = [](sqlite3_file*) { return int{kSector}; };
  out.xDeviceCharacteristics = [](sqlite3_file*) { return SQLITE_IOCAP_POWERSAFE_OVERWRITE; };
  return out;
}

int open_file(sqlite3_vfs*, const char* name, sqlite3_file* file, int flags, int* granted) {
  static const sqlite3_io_methods kMethods = methods();
  if (name == nullptr) return SQLITE_CANTOPEN;
  CachedFile& found = cached_files[name];
  if (found.file < 0) {
    found.file = open(name, O_RDWR | O_CREAT, 0600);
    found.content.resize(static_cast<std::size_t>(lseek(found.file, 0, SEEK_END)));
    if (pread(found.file, found.content.data(), found.content.size(), 0) < 0)
      return SQLITE_CANTOPEN;
  }
  *reinterpret_cast<Handle*>(file) = {{&kMethods}, &found};
  if (granted != nullptr) *granted = flags;
  return SQLITE_OK;
}

}  // namespace

void install_power_cut(std::uint64_t operation, std::uint64_t seed) {
  operations_left = operation;
  cut_seed = seed;
  static sqlite3_vfs vfs = *sqlite3_vfs_find(nullptr);
  vfs.zName = "power-cut";
  vfs.xOpen = open_file;
  vfs.xDelete = [](sqlite3_vfs*, const char* name, int) {
    cached_files.erase(name);
    unlink(name);
    return SQLITE_OK;
  };
  sqlite3_vfs_register(&vfs, 1);
}

}  // namespace tessera::test
