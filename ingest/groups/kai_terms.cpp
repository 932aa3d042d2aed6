// SPDX-License-Identifier: Apache-2.0
#include "ingest/groups/kai_terms.h"

#include "config/duration.h"
#include "ingest/annotations/annotation_keys.h"
#include "ingest/fields/field_text.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr std::string_view kClassLabel = "priorityClassName",
                           kPreemptibilityLabel = "kai.scheduler/preemptibility";

const config::KindDefaults* defaults_of(const config::KindSettings& settings,
                                        const ObjectHeader& object) {
  const config::KindDefaults* found = nullptr;
  for (const config::KindDefaults& each : settings.defaults) {
    if (each.kind == object.kind &&
        (each.group == object.group || (each.group.empty() && found == nullptr)))
      found = &each;
  }
  return found;
}

class TermReader {
 public:
  TermReader(Reading& in, const std::vector<std::string>& classes, GangDraft& gang)
      : in_(in),
        settings_(in.input.settings),
        classes_(classes),
        gang_(gang),
        object_(*gang.header) {
    const OwnerForest& owners = in.input.owners;
    OwnerForest::Node at = gang.members.empty() ? gang.node : owners.node_of(*gang.members[0].pod);
    for (int i = 0; at != gang.node && i < OwnerForest::kMostOwners; ++i) {
      at = owners.trees().parent(at);
      if (at == gang.node || at == OwnerForest::kNone) break;
      chain_.push_back(&owners.header(at));
    }
    // The default rule begins at the owner of the pod, the rule of a kind at its object.
    chain_.insert(gang.kind == nullptr ? chain_.end() : chain_.begin(), &object_);
  }

  void read() {
    KaiTerms& terms = gang_.kai;
    if (in_.handed == Handoff::kAsDefaults) terms.carries = &in_.input.owners.header(gang_.node);
    terms.existing = in_.kai_group(terms.name);
    terms.queue = terms.existing != nullptr ? terms.existing->workload.queue : queue();
    terms.priority_class = priority_class();
    std::vector<Said> said = along_chain(kPreemptibilityLabel, true);
    if (gang_.declared)
      said.insert(said.begin(), {gang_.declared->preemptibility, "preemptibilityPath"});
    add_defaults(&config::KindDefaults::preemptibility, said);
    terms.preemptibility = first_valid(
        said, "preemptible or non-preemptible",
        [](const std::string& text) { return text == "preemptible" || text == "non-preemptible"; });
    terms.preemption_delay = first_valid(along_chain("kai.scheduler/preemption-delay", false),
                                         "a duration such as 30s", config::is_go_duration);
    terms.safe_to_disrupt =
        first_valid(along_chain(annotation::kSafeToDisrupt, false), "true or false",
                    [](const std::string& text) { return text == "true" || text == "false"; });
    terms.staleness =
        first_valid(along_chain("kai.scheduler/staleness-grace-period", false),
                    "a duration such as 60s, or -1s for never", [](std::string_view text) {
                      return config::is_go_duration(text.substr(text[0] == '-' ? 1 : 0));
                    });
    for (const std::string& key : {std::string("user"), settings_.node_pool_label}) {
      if (const std::string_view value = of_pods(key, true); !value.empty())
        terms.labels[key] = value;
    }
    if (const std::string_view user = of_pods("user", false); !user.empty())
      terms.annotations["user"] = user;
    if (!in_.meant_for_kai) return;
    const std::string_view pool = object_.label(settings_.node_pool_label);
    terms.node_pool = pool.empty() ? of_pods(settings_.node_pool_label, true) : pool;
  }

 private:
  struct Said {
    std::string text;
    std::string_view what;
  };

  template <class OfPod, class OfRole>
  std::string_view agreed(std::string_view what, const OfPod& of_pod, const OfRole& of_role) const {
    std::string_view first, other;
    const auto see = [&](std::string_view text) {
      if (!text.empty() && text != first) (first.empty() ? first : other) = text;
    };
    for (const GangMember& each : gang_.members) see(of_pod(*each.pod));
    for (std::size_t r = 0; gang_.members.empty() && r < gang_.shape->roles.size(); ++r)
      see(of_role(gang_.shape->roles[r]));
    if (!other.empty())
      in_.root.warn("its pods differ in " + std::string(what) + ": " + in_quotes(first) +
                    " comes before " + in_quotes(other));
    return first;
  }

  std::string_view of_pods(std::string_view key, bool label) const {
    return agreed(
        key,
        [&](const PodObject& pod) {
          return label ? pod.header.label(key) : pod.header.annotation(key);
        },
        [&](const PodRole& role) {
          return role.metadata[label ? "labels" : "annotations"][key].text();
        });
  }

  std::string queue() const {
    if (gang_.declared && !gang_.declared->queue.empty()) return gang_.declared->queue;
    const ObjectHeader& own =
        in_.handed > Handoff::kWithLabels ? in_.input.owners.header(gang_.node) : object_;
    for (const std::string_view key :
         {std::string_view(settings_.queue_label), std::string_view("runai/queue")}) {
      const std::string_view named = own.label(key).empty() ? of_pods(key, true) : own.label(key);
      if (!named.empty()) return std::string(named);
    }
    const std::string project(own.labels.contains("project") ? own.label("project")
                                                             : of_pods("project", true)),
        pool(of_pods(settings_.node_pool_label, true));
    if (!project.empty()) return pool.empty() ? project : project + "-" + pool;
    const std::string_view last =
        gang_.queue.empty() ? object_.label(settings_.queue_label) : gang_.queue;
    return std::string(last.empty() ? kKaiDefaultQueue : last);
  }

  /// The first owner, the pods, the other owners. An empty label of an owner says "none".
  std::vector<Said> along_chain(std::string_view key, bool label) const {
    std::vector<Said> said;
    for (const ObjectHeader* owner : chain_) {
      if (label && owner->labels.contains(key) && owner->label(key).empty()) break;
      said.push_back({std::string(label ? owner->label(key) : owner->annotation(key)), key});
      if (said.size() == 1) said.push_back({std::string(of_pods(key, label)), key});
    }
    in_.findings.annotations_read.push_back(key);
    return said;
  }

  void add_defaults(std::string config::KindDefaults::*field, std::vector<Said>& said) const {
    for (const ObjectHeader* owner : chain_) {
      if (const config::KindDefaults* found = defaults_of(settings_, *owner))
        said.push_back({lower_case(found->*field), "kinds.kai.defaultsPerType"});
    }
  }

  /// Each owner gives one name: its label, else the label of the pods, else their field.
  std::string priority_class() const {
    const auto of_spec = [](const auto& each) { return std::string_view(each.priority_class); };
    const std::string labelled(of_pods(kClassLabel, true)),
        in_spec(agreed(kClassLabel, of_spec, of_spec));
    std::vector<Said> said = {{gang_.priority_class, kClassLabel}};
    for (const ObjectHeader* owner : chain_) {
      const bool asks_pods =
          !owner->labels.contains(kClassLabel) && (gang_.kind == nullptr || owner == &object_);
      said.push_back({!asks_pods         ? std::string(owner->label(kClassLabel))
                      : labelled.empty() ? in_spec
                                         : labelled,
                      kClassLabel});
    }
    add_defaults(&config::KindDefaults::priority_class, said);
    said.push_back(
        {std::string(gang_.kind == nullptr ? WorkloadKind{}.kai_class : gang_.kind->kai_class),
         kClassLabel});
    said.insert(said.end(),
                {{labelled, kClassLabel}, {in_spec, kClassLabel}});  // only to be warned of
    return first_valid(said, "a PriorityClass of the input", [&](const std::string& name) {
      in_.context.asked_classes.insert(name);
      return std::binary_search(classes_.begin(), classes_.end(), name);
    });
  }

  template <class Valid>
  std::string first_valid(const std::vector<Said>& said, const char* right,
                          const Valid& valid) const {
    std::string first;
    for (const Said& each : said) {
      if (each.text.empty()) continue;
      if (!valid(each.text)) {
        in_.root.warn(std::string(each.what) + " " + ingest::in_quotes(each.text) + " is not " +
                      right + ": it does not count");
      } else if (first.empty()) {
        first = each.text;
      }
    }
    return first;
  }

  Reading& in_;
  const config::KindSettings& settings_;
  const std::vector<std::string>& classes_;
  GangDraft& gang_;
  const ObjectHeader& object_;
  std::vector<const ObjectHeader*> chain_;
};

}  // namespace

void inherit_metadata(const ObjectHeader& owner, const config::KindSettings& settings,
                      ObjectHeader& below) {
  below.labels.insert(owner.labels.begin(), owner.labels.end());
  for (const auto& each : owner.annotations) {
    if (!each.first.starts_with("kubectl.kubernetes.io/")) below.annotations.insert(each);
  }
  const config::KindDefaults* defaults = defaults_of(settings, owner);
  if (defaults == nullptr) return;
  if (!defaults->priority_class.empty())
    below.labels.emplace(kClassLabel, defaults->priority_class);
  if (!defaults->preemptibility.empty())
    below.labels.emplace(kPreemptibilityLabel, lower_case(defaults->preemptibility));
}

void settle_kai_terms(Reading& in, const std::vector<std::string>& classes, GangDraft& gang) {
  TermReader(in, classes, gang).read();
}

}  // namespace tessera::ingest
