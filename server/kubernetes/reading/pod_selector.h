// SPDX-License-Identifier: Apache-2.0
// Selectors of pods, for disruption budgets and pod affinity.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "model/packed_labels.h"

namespace tessera::kubernetes {

using core::label_in;
using core::packed_labels;

class PodSelector {
 public:
  /// An absent selector matches no pod, and an empty one matches all.
  explicit PodSelector(reader::Value selector = {});
  bool matches(std::string_view packed) const;
  /// Afterwards, it matches only pods that `other` matches too.
  void narrow(const PodSelector& other);
  friend bool operator==(const PodSelector&, const PodSelector&) = default;

 private:
  struct Requirement {
    std::string key, op;
    std::set<std::string, std::less<>> values = {};
    friend bool operator==(const Requirement&, const Requirement&) = default;
  };
  bool present_;
  std::vector<Requirement> requirements_;
};

/// One required term of pod affinity or anti-affinity.
struct PodTerm {
  std::string text;  // Equal terms have equal texts.
  std::string topology_key;
  PodSelector selector;
  std::set<std::string> namespaces = {};  // It is empty if the term has a namespaceSelector.
  bool needs_namespace_labels = false, has_label_keys = false;

  bool selects(const std::string& namespace_name, std::string_view labels) const {
    return (namespaces.empty() || namespaces.contains(namespace_name)) && selector.matches(labels);
  }
};

/// `affinity` is a podAffinity or a podAntiAffinity. The terms by which JobSet and LeaderWorkerSet
/// make domains exclusive are left out, because the solver knows that rule.
std::vector<PodTerm> required_pod_terms(const std::string& namespace_name, reader::Value affinity);
/// kube-scheduler counts a pod for one term of an affinity only if it matches them all. Returns the
/// terms with that condition in each.
std::vector<PodTerm> joint_terms(std::vector<PodTerm> terms);

}  // namespace tessera::kubernetes
