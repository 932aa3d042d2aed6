// SPDX-License-Identifier: Apache-2.0
// Neighbors: the domains that pod affinity and anti-affinity open or close to a pod, given the pods
// that have a node. Mirror owns it.
#pragma once

#include <map>
#include <unordered_map>

#include "server/kubernetes/reading/foreign_pods.h"
#include "server/kubernetes/reading/node_room.h"

namespace tessera::kubernetes {

class Neighbors {
 public:
  using Domains = std::set<std::string>;  // These are values of a node label.
  /// The domains of some pods, and the Name::key() of the first of those pods.
  struct Found {
    Domains domains;
    std::string pod;
  };
  /// What a change of one pod has made out of date.
  struct Change {
    std::set<std::string> readers;
    std::vector<PodTerm> terms;  // Any pod that one of these selects is concerned too.
  };

  Neighbors(const std::unordered_map<std::string, Pod>& pods, const ForeignPods& foreign,
            const NodeRoom& nodes)
      : pods_(pods), foreign_(foreign), nodes_(nodes) {}

  /// The pod has come to its node (`sign` is 1), or has left it (-1).
  Change count(const Pod& pod, int sign);
  /// Returns the domains of the pods that the term selects. With `locks`, it leaves out those that
  /// have the same term, which a node lock keeps apart. `reader` names the object that asks.
  const Found& selected_by(const PodTerm& term, bool locks, const std::string& reader);
  /// Returns by node label the domains of the pods whose anti-affinity selects such a pod.
  std::map<std::string, Found> repelling(const std::string& namespace_name,
                                         const std::string& labels, const std::vector<PodTerm>& own,
                                         const std::vector<PodTerm>& ignored) const;
  /// Empties the cache, and returns its readers.
  std::set<std::string> forget();

 private:
  struct Selection {
    PodTerm term;
    bool locks = false;
    Found found = {};
    std::set<std::string> readers = {};
    bool has(const Pod& pod) const;
  };
  struct Holders {
    PodTerm term;
    std::map<std::string, std::set<std::string>> nodes = {};  // The values are keys of pods.
  };

  void add_domain(const std::string& node, const std::string& pod, const PodTerm& term,
                  Found& found) const;

  const std::unordered_map<std::string, Pod>& pods_;
  const ForeignPods& foreign_;
  const NodeRoom& nodes_;
  std::map<std::pair<std::string, bool>, Selection> selections_;
  std::map<std::string, Holders> holders_;
};

/// Returns true if a pod with these anti-affinity terms holds the node lock of `term`, which
/// selects it.
bool holds_lock(const std::vector<PodTerm>& own, const PodTerm& term);

}  // namespace tessera::kubernetes
