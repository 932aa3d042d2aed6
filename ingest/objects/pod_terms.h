// SPDX-License-Identifier: Apache-2.0
// Selectors of pods, and the required terms of pod affinity and anti-affinity. Every mode reads
// them here.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "model/packed_labels.h"
#include "topology/nodes/labels.h"

namespace tessera::ingest {

/// Returns the value that a label of the pod has or will have.
using OwnLabel = std::function<std::optional<std::string>(std::string_view key)>;
using Requirements = std::vector<topology::LabelRequirement>;

class PodSelector {
 public:
  /// An empty selector matches all pods. One that is absent or malformed matches none.
  explicit PodSelector(reader::Value selector = {});

  bool matches(std::string_view packed) const;
  /// Returns nothing if it matches no pod.
  const std::optional<Requirements>& requirements() const { return requirements_; }
  /// Afterwards, it matches only pods that meet these too.
  void narrow(const std::optional<Requirements>& further);
  friend bool operator==(const PodSelector&, const PodSelector&) = default;

 private:
  std::optional<Requirements> requirements_;
};

/// One required term of pod affinity or anti-affinity, or one topology spread constraint.
struct PodTerm {
  std::string topology_key;
  PodSelector selector;
  std::set<std::string> namespaces = {};  // It is empty if the term has a namespaceSelector.
  bool needs_namespace_labels = false, has_label_keys = false;
  bool spares_own_gang = false;  // A key of mismatchLabelKeys will come from the controller.
  std::string text = {};         // Equal terms have equal texts.

  bool selects(const std::string& namespace_name, std::string_view labels) const {
    return (namespaces.empty() || namespaces.contains(namespace_name)) && selector.matches(labels);
  }
};

/// The API server merges matchLabelKeys and mismatchLabelKeys into the selector of a pod. For a
/// template, `own_label` does that.
PodTerm read_pod_term(const std::string& namespace_name, reader::Value term,
                      const OwnLabel& own_label = {});
/// JobSet and LeaderWorkerSet make domains exclusive by such terms, and the solver knows that rule.
bool is_exclusive_term(reader::Value term);
/// `affinity` is a podAffinity or a podAntiAffinity. Exclusive terms are left out.
std::vector<PodTerm> required_pod_terms(const std::string& namespace_name, reader::Value affinity);
/// kube-scheduler counts a pod for one term of an affinity only if it matches them all. Returns the
/// terms with that condition in each.
std::vector<PodTerm> joint_terms(std::vector<PodTerm> terms);

/// This follows the name of the field podAffinity or podAntiAffinity.
inline constexpr const char* kNamespaceLabelsRefusal =
    ": a namespaceSelector with labels is not supported: list the namespaces";

}  // namespace tessera::ingest
