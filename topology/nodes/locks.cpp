// SPDX-License-Identifier: Apache-2.0
#include "topology/nodes/locks.h"

#include <utility>

#include "topology/text/stable_hash.h"
#include "topology/text/wording.h"

namespace tessera::topology {
namespace {

constexpr std::string_view kAntiAffinityName = "anti-affinity-";
constexpr std::pair<std::string_view, const char*> kPortNames[] = {
    {"tcp-port-", "/TCP"}, {"udp-port-", "/UDP"}, {"sctp-port-", "/SCTP"}};

Symbol lock_named(std::string_view name) { return Symbol(std::string(kLockPrefix).append(name)); }

}  // namespace

Symbol channel_lock() {
  static const Symbol kLock = lock_named("imex-channel");
  return kLock;
}

Symbol port_lock(std::string_view protocol, std::uint16_t port) {
  return lock_named(lower_case(protocol) + "-port-" + std::to_string(port));
}

Symbol anti_affinity_lock(std::string_view selector) {
  constexpr std::uint64_t kNames = 1'000'003;  // symbols stay for ever
  return lock_named(std::string(kAntiAffinityName) +
                    std::to_string(stable_hash(selector) % kNames));
}

Symbol distinct_nodes_lock() {
  static const Symbol kLock = lock_named("distinct-nodes");
  return kLock;
}

Symbol domain_lock() {
  static const Symbol kLock = lock_named("allowed-domain");
  return kLock;
}

Amounts without_locks(const Amounts& amounts) {
  Amounts rest = amounts;
  for (const Amount& amount : amounts) {
    if (is_lock(amount.resource)) rest.erase(amount.resource);
  }
  return rest;
}

Amounts held_locks(const Amounts& amounts) {
  Amounts locks;
  for (const Amount& amount : amounts) {
    if (is_lock(amount.resource) && amount.resource != distinct_nodes_lock())
      locks.set(amount.resource, amount.value);
  }
  return locks;
}

std::string lock_text(Symbol lock) {
  if (lock == channel_lock()) return "a claim on the IMEX channel of a ComputeDomain";
  if (lock == distinct_nodes_lock()) return "this job's request for distinct nodes";
  const std::string_view name = lock.view().substr(lock.view().find('/') + 1);
  if (name.starts_with(kAntiAffinityName)) return "the same pod anti-affinity";
  for (const auto& [prefix, protocol] : kPortNames) {
    if (name.starts_with(prefix))
      return "host port " + std::string(name.substr(prefix.size())) + protocol;
  }
  return lock.str();
}

}  // namespace tessera::topology
