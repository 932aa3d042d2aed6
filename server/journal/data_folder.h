// SPDX-License-Identifier: Apache-2.0
// DataFolder: the two small files beside the journal: `lock` and `watermark`. For Journal alone.
//
// It holds the lock as long as it lives. Failures are thrown as StoreFault.
#pragma once

#include <cstdint>
#include <string>

#include "server/journal/row.h"

namespace tessera::server {

/// A place in a chain of CRCs.
struct Link {
  std::uint64_t seq = 0, crc = 0;

  void add(std::string_view bytes);
  void add(const Row& row);
};

class DataFolder {
 public:
  DataFolder(std::string path, bool creates);
  ~DataFolder();
  DataFolder(const DataFolder&) = delete;
  DataFolder& operator=(const DataFolder&) = delete;

  std::string journal() const { return path_ + "/journal.db"; }
  bool writable() const;
  /// See Journal::set_aside().
  std::string set_aside() const;
  /// The inode of the write-ahead log; 0: there is none.
  std::uint64_t log_id() const;
  /// On its disk, for this user. Very many if that is not known.
  std::int64_t free_bytes() const;
  /// SQLite would delete the log of an empty or missing file, and the log may hold every row.
  void refuse_lone_log() const;
  /// The last row that is known to have been durable. Row 0, if the file is missing or torn.
  Link watermark() const;
  /// Without fsync. If it fails, the older mark is still true.
  void set_watermark(const Link& link);

 private:
  std::string path_;
  int lock_ = -1, watermark_ = -1;
};

}  // namespace tessera::server
