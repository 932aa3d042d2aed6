// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/job_filter.h"

#include <algorithm>
#include <set>
#include <unordered_set>
#include <utility>

#include "ingest/fields/field_text.h"

namespace tessera::ingest::slurm {
namespace {

using topology::AskedText;
using topology::LabelOperator;
using Terms = std::vector<topology::NodeSelectorTerm>;  // one of them must match

/// "a&(b|c)". Slurm goes from left to right: & binds no tighter than |.
class ConstraintParser {
 public:
  ConstraintParser(const Field& field, const std::vector<std::string>& known, Speller& speller)
      : field_(field), known_(known), speller_(speller), rest_(field.text) {}

  Terms parse() {
    Terms terms = sequence(0);
    if (!rest_.empty()) malformed();
    return terms;
  }

 private:
  static constexpr std::size_t kMostTests = 512;
  static constexpr int kMostDepth = 8;

  [[noreturn]] void malformed() const {
    field_.refuse("must be features joined by & and |, such as gb200&(ib|roce)");
  }
  bool take(std::string_view signs) {
    const bool found = !rest_.empty() && signs.find(rest_[0]) != std::string_view::npos;
    if (found) rest_.remove_prefix(1);
    return found;
  }

  Terms sequence(int depth) {
    Terms terms = operand(depth);
    for (bool both = take("&,"); both || take("|"); both = take("&,")) {
      const Terms right = operand(depth);
      if (!both) terms.insert(terms.end(), right.begin(), right.end());
      for (const auto& left : both ? std::exchange(terms, {}) : Terms()) {
        for (const auto& other : right) {
          auto& tests = terms.emplace_back(left).expressions;
          tests.insert(tests.end(), other.expressions.begin(), other.expressions.end());
        }
      }
      std::size_t tests = 0;
      for (const auto& term : terms) tests += term.expressions.size();
      if (tests > kMostTests) field_.refuse("has too many alternatives");
    }
    return terms;
  }

  Terms operand(int depth) {
    if (depth < kMostDepth && take("([")) {
      Terms inner = sequence(depth + 1);
      if (!take(")]")) malformed();
      return inner;
    }
    const LabelOperator op = take("!") ? LabelOperator::kDoesNotExist : LabelOperator::kExists;
    const std::string_view name = rest_.substr(0, rest_.find_first_of("&,|()[]"));
    rest_.remove_prefix(name.size());
    if (name.empty()) malformed();
    if (!std::binary_search(known_.begin(), known_.end(), name))
      field_.refuse("no node has the feature " + in_quotes(name) +
                    speller_.did_you_mean(name, known_));
    Terms one(1);
    one[0].expressions.push_back({AskedText(label_key(kFeatureLabel, name)), op, {}});
    return one;
  }

  const Field& field_;
  const std::vector<std::string>& known_;
  Speller& speller_;
  std::string_view rest_;
};

void require(topology::NodeFilter& filter, const topology::LabelRequirement& test) {
  if (!filter.required) filter.required.emplace(1);
  for (topology::NodeSelectorTerm& term : *filter.required) term.expressions.push_back(test);
}

}  // namespace

JobFilters::JobFilters(Site& site, const Machines& machines) : site_(site), machines_(machines) {
  std::set<std::string> features, types;
  for (const NodeFacts& facts : site.nodes) {
    if (facts.features) {
      features.insert(facts.features->begin(), facts.features->end());
      features_.emplace();
    }
    if (facts.gres) {
      types.insert(facts.gres->types.begin(), facts.gres->types.end());
      types_.emplace();
    }
  }
  if (features_) features_->assign(features.begin(), features.end());
  if (types_) types_->assign(types.begin(), types.end());
}

topology::NodeFilter JobFilters::filter_of(Job& job) {
  topology::NodeFilter filter;
  if (job.constraint && (!features_ || job.constraint.text.find('*') != std::string::npos)) {
    job.not_honoured.emplace_back(features_ ? "--constraint with counts"
                                            : "--constraint (no file names the features of nodes)");
  } else if (job.constraint) {
    filter.required = ConstraintParser(job.constraint, *features_, site_.context.speller).parse();
    if (job.constraint.text.find('[') != std::string::npos)
      job.not_honoured.emplace_back("that all nodes have the same feature of [a|b]");
  }
  if (!types_ && !job.gres_types.empty())
    job.not_honoured.emplace_back("the type of a GRES (no file names the types of nodes)");
  for (const std::string& type :
       types_ ? std::set(job.gres_types.begin(), job.gres_types.end()) : std::set<std::string>()) {
    if (!std::binary_search(types_->begin(), types_->end(), type))
      Field{"--gres", type, 0}.refuse("no node has this type" +
                                      site_.context.speller.did_you_mean(type, *types_));
    require(filter, {AskedText(label_key(kGresLabel, type)), LabelOperator::kExists, {}});
  }
  const std::vector<AskedText> excluded = hosts_of(job.exclude);
  site_.spend(job.exclude, excluded.size() * (filter.required ? filter.required->size() : 0));
  if (!excluded.empty()) narrow(filter, LabelOperator::kNotIn, excluded);
  return filter;
}

Hosts JobFilters::expand_function(const Field& list, std::string function,
                                  const std::string& argument) {
  const bool with = function.ends_with("with");
  if (with) function.resize(function.size() - 4);
  Hosts found;
  site_.spend(list, machines_.all.size());
  if (function == "feature") {
    const Symbol label = Symbol::find(label_key(kFeatureLabel, argument));
    for (const Machine& machine : machines_.all) {
      if (machines_.node(machine).labels.find(label)) found.push_back(machine.name);
    }
  }
  const Hosts named = site_.hosts(list.with(argument));
  for (const Layout& layout : machines_.layouts) {
    if (!found.empty() || layout.levels.empty() ||
        layout.levels.back().word != (function == "switch" ? "leaf" : function))
      continue;
    std::unordered_set<Symbol> units(named.begin(), named.end());
    const std::unordered_set<Symbol> members =
        with ? std::exchange(units, {}) : std::unordered_set<Symbol>();
    for (std::size_t h = 0; h < layout.hosts.size(); ++h) {
      if (members.contains(layout.hosts[h])) units.insert(layout.levels.back().values[h]);
    }
    for (std::size_t h = 0; h < layout.hosts.size(); ++h) {
      const auto holds = [&](const Layout::Level& level) {
        return units.contains(level.values[h]);
      };
      if (machines_.find(layout.hosts[h]) != nullptr &&
          std::any_of(function == "switch" ? layout.levels.begin() : layout.levels.end() - 1,
                      layout.levels.end(), holds))
        found.push_back(layout.hosts[h]);
    }
  }
  if (found.empty()) list.refuse("there is no such " + function);
  return found;
}

std::vector<AskedText> JobFilters::hosts_of(const Field& list) {
  if (list.text.find('/') != std::string::npos && list)
    list.refuse("a file of hosts is not read: write the host list here");
  Hosts hosts;
  for (const std::string& part : split(list.text, "}")) {
    const std::size_t brace = part.find('{'),
                      begin = brace == std::string::npos ? brace : part.rfind(',', brace) + 1;
    for (const Symbol host : site_.hosts(list.with(part.substr(0, begin)))) hosts.push_back(host);
    if (brace == std::string::npos) continue;
    for (const Symbol host :
         expand_function(list, part.substr(begin, brace - begin), part.substr(brace + 1)))
      hosts.push_back(host);
  }
  std::set<std::string_view> labels;
  Hosts unknown;
  for (const Symbol host : hosts) {
    const Machine* machine = machines_.find(host);
    if (machine == nullptr && !machines_.all.empty()) unknown.push_back(host);
    labels.insert(
        (machine == nullptr
             ? host
             : machines_.node(*machine).labels.find(topology::hostname_label()).value_or(host))
            .view());
  }
  if (!unknown.empty()) list.refuse("the input has no node " + folded(unknown));
  return {labels.begin(), labels.end()};
}

void narrow(topology::NodeFilter& filter, LabelOperator op, const std::vector<AskedText>& hosts) {
  require(filter, {AskedText(topology::hostname_label().view()), op, hosts});
}

}  // namespace tessera::ingest::slurm
