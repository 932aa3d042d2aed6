// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/neighbors.h"

#include <algorithm>

namespace tessera::kubernetes {

bool holds_lock(const std::vector<PodTerm>& own, const PodTerm& term) {
  return term.topology_key == topology::hostname_label().view() &&
         std::any_of(own.begin(), own.end(),
                     [&](const PodTerm& each) { return each.text == term.text; });
}

bool Neighbors::Selection::has(const Pod& pod) const {
  return !pod.used_node().empty() && term.selects(pod.name.namespace_name, pod.labels) &&
         !(locks && holds_lock(pod.repels, term));
}

void Neighbors::add_domain(const std::string& node, const std::string& pod, const PodTerm& term,
                           Found& found) const {
  const topology::NodeRecord* record = nodes_.find(node);
  if (record == nullptr) return;
  const auto value = record->labels.find(topology::AskedText(term.topology_key));
  if (!value) return;
  found.domains.insert(value->str());
  if (found.pod.empty() || pod < found.pod) found.pod = pod;
}

Neighbors::Change Neighbors::count(const Pod& pod, int sign) {
  Change change;
  const std::string& node = pod.used_node();
  if (node.empty()) return change;
  for (auto each = selections_.begin(); each != selections_.end();) {
    Selection& known = each->second;
    const std::size_t before = known.found.domains.size();
    const bool is_selected = known.has(pod);
    if (is_selected) add_domain(node, pod.name.key(), known.term, known.found);
    const bool ends = is_selected && sign < 0;
    if (ends || known.found.domains.size() > before)
      change.readers.merge(std::exchange(known.readers, {}));
    each = ends ? selections_.erase(each) : std::next(each);
  }
  for (const PodTerm& term : pod.repels) {
    auto& nodes = holders_.try_emplace(term.text, Holders{term}).first->second.nodes;
    std::set<std::string>& pods = nodes[node];
    if (sign > 0) pods.insert(pod.name.key());
    if (!pods.empty() && *pods.begin() == pod.name.key()) change.terms.push_back(term);
    if (sign < 0) pods.erase(pod.name.key());
    if (pods.empty()) nodes.erase(node);
    if (nodes.empty()) holders_.erase(term.text);
  }
  return change;
}

const Neighbors::Found& Neighbors::selected_by(const PodTerm& term, bool locks,
                                               const std::string& reader) {
  const auto [at, is_new] = selections_.try_emplace({term.text, locks}, Selection{term, locks});
  Selection& selection = at->second;
  for (auto each = pods_.begin(); is_new && each != pods_.end(); ++each) {
    if (selection.has(each->second))
      add_domain(each->second.used_node(), each->first, term, selection.found);
  }
  if (is_new)
    foreign_.for_each_selected(term, [&](const std::string& key, const std::string& node) {
      add_domain(node, key, term, selection.found);
    });
  selection.readers.insert(reader);
  return selection.found;
}

std::map<std::string, Neighbors::Found> Neighbors::repelling(
    const std::string& namespace_name, const std::string& labels, const std::vector<PodTerm>& own,
    const std::vector<PodTerm>& ignored) const {
  std::map<std::string, Found> closed;
  for (const auto& [text, each] : holders_) {
    const PodTerm& term = each.term;
    const bool is_ignored = std::any_of(ignored.begin(), ignored.end(), [&](const PodTerm& other) {
      return other.text == term.text;
    });
    if (is_ignored || !term.selects(namespace_name, labels) || holds_lock(own, term)) continue;
    for (const auto& [node, pods] : each.nodes)
      add_domain(node, *pods.begin(), each.term, closed[each.term.topology_key]);
  }
  return closed;
}

std::set<std::string> Neighbors::forget() {
  std::set<std::string> readers;
  for (auto& [key, selection] : std::exchange(selections_, {})) readers.merge(selection.readers);
  return readers;
}

}  // namespace tessera::kubernetes
