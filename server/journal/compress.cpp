// SPDX-License-Identifier: Apache-2.0
#include "server/journal/compress.h"

#include <zstd.h>

#include <cstdint>
#include <memory>
#include <new>

namespace tessera::live {
namespace {

/// Throws if zstd could not allocate the context, so that the thread's next call tries again.
template <class Context>
Context* allocated(Context* context) {
  if (context == nullptr) throw std::bad_alloc();
  return context;
}

}  // namespace

std::string compress(std::string_view plain) {
  thread_local std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(
      allocated(ZSTD_createCCtx()), ZSTD_freeCCtx);
  // A negative level skips the Huffman tables, which take most of the time for a short text.
  constexpr std::size_t kShortBytes = 1536;
  const int level = plain.size() < kShortBytes ? -1 : 1;
  std::string room(ZSTD_compressBound(plain.size()), '\0');
  const std::size_t size =
      ZSTD_compressCCtx(context.get(), room.data(), room.size(), plain.data(), plain.size(), level);
  if (ZSTD_isError(size) != 0) throw std::bad_alloc();
  return room.substr(0, size);
}

std::size_t compressed_size(std::string_view bytes) {
  const std::size_t size = ZSTD_findFrameCompressedSize(bytes.data(), bytes.size());
  return ZSTD_isError(size) != 0 ? 0 : size;
}

std::optional<std::string> decompress(std::string_view packed) {
  thread_local std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(
      allocated(ZSTD_createDCtx()), ZSTD_freeDCtx);
  const std::size_t size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  if (size > INT32_MAX) return std::nullopt;  // error codes too
  std::string plain(size, '\0');
  if (ZSTD_decompressDCtx(context.get(), plain.data(), size, packed.data(), packed.size()) != size)
    return std::nullopt;
  return plain;
}

}  // namespace tessera::live
