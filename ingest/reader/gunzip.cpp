// SPDX-License-Identifier: Apache-2.0
#include "ingest/reader/gunzip.h"

#include <algorithm>
#include <new>

namespace tessera::reader {

Gunzip::Gunzip() {
  constexpr int kGzipOnly = 16;
  if (inflateInit2(&stream_, kGzipOnly + MAX_WBITS) != Z_OK) throw std::bad_alloc();
}

Gunzip::~Gunzip() { inflateEnd(&stream_); }

std::size_t Gunzip::unpack(std::string_view& packed, std::span<char> room) {
  if (ended_) {
    padded_ = padded_ || packed.starts_with('\0');
    packed.remove_prefix(std::min(packed.find_first_not_of('\0'), packed.size()));
    if (packed.empty()) return 0;
    if (padded_ || packed[0] != '\x1F') fault_ = "other data follows its end";
    ended_ = false;
    inflateReset(&stream_);
  }
  if (!fault_.empty()) return 0;
  stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
  stream_.avail_in = static_cast<uInt>(packed.size());
  stream_.next_out = reinterpret_cast<Bytef*>(room.data());
  stream_.avail_out = static_cast<uInt>(room.size());
  const int status = inflate(&stream_, Z_NO_FLUSH);
  if (status == Z_MEM_ERROR) throw std::bad_alloc();
  packed.remove_prefix(packed.size() - stream_.avail_in);
  ended_ = status == Z_STREAM_END;
  if (!ended_ && status != Z_OK && status != Z_BUF_ERROR)
    fault_ = stream_.msg != nullptr ? stream_.msg : zError(status);
  return room.size() - stream_.avail_out;
}

}  // namespace tessera::reader
