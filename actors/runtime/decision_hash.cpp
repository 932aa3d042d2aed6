// SPDX-License-Identifier: Apache-2.0
#include "actors/runtime/decision_hash.h"

#include <openssl/evp.h>

#include "model/codec/record_text.h"
#include "topology/thread_probe.h"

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

// jemalloc crashes in a thread that has a stack but no room for an arena.
TrailingHash::TrailingHash(bool in_background)
    : in_background_(in_background && !topology::try_threads(1, std::size_t{32} << 20U)) {}

void TrailingHash::add(std::shared_ptr<const core::CycleRecord> record) {
  constexpr std::size_t kBatch = 1024;
  // Such a record only reports new starts of reservations, which are no decisions.
  if (record->inputs.empty() && record->admitted.empty() && record->refused.empty() &&
      record->replacements.empty())
    return;
  batch_.push_back(std::move(record));
  if (batch_.size() == kBatch) hand_over();
}

void TrailingHash::hand_over() {
  if (hashing_.valid()) hashing_.get();
  // With both policies, it is deferred if the system gives no thread.
  const auto policy =
      in_background_ ? std::launch::async | std::launch::deferred : std::launch::deferred;
  const auto batch = std::make_shared<decltype(batch_)>(std::exchange(batch_, {}));
  hashing_ = std::async(policy, [this, batch] {
    std::string body;
    for (const auto& record : std::exchange(*batch, {})) {
      body.clear();
      core::append_decisions_text(*record, body);
      hash_ = roll(hash_, body);
    }
  });
}

Hash TrailingHash::finish() {
  hand_over();
  hashing_.get();
  return hash_;
}

}  // namespace tessera::actors
