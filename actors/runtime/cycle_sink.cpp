// SPDX-License-Identifier: Apache-2.0
#include "actors/runtime/cycle_sink.h"

#include <openssl/evp.h>

#include "model/codec/record_text.h"

namespace tessera::actors {

Hash roll(const Hash& before, std::string_view body) {
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                        EVP_MD_CTX_free);
  Hash hash{};
  EVP_DigestInit_ex(context.get(), EVP_sha256(), nullptr);
  EVP_DigestUpdate(context.get(), before.data(), before.size());
  EVP_DigestUpdate(context.get(), body.data(), body.size());
  EVP_DigestFinal_ex(context.get(), hash.data(), nullptr);
  return hash;
}

Hash HashingSink::append(const std::shared_ptr<const core::CycleRecord>& record) {
  body_.clear();
  core::append_decisions_text(*record, body_);
  return hash_ = roll(hash_, body_);
}

}  // namespace tessera::actors
