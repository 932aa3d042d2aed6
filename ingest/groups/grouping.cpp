// SPDX-License-Identifier: Apache-2.0
#include "ingest/groups/grouping.h"

#include <algorithm>
#include <map>
#include <span>
#include <tuple>

#include "ingest/drafts/native_groups.h"
#include "ingest/drafts/shapes.h"
#include "ingest/drafts/tree_annotations.h"
#include "ingest/groups/controllers.h"
#include "ingest/groups/dialects.h"
#include "ingest/groups/every_kind.h"
#include "ingest/groups/kai_terms.h"
#include "ingest/groups/pod_groups.h"
#include "ingest/groups/unmet_levels.h"
#include "ingest/kinds/declared/built_in.h"
#include "ingest/kinds/declared/declared_gangs.h"
#include "ingest/kinds/declared/resolution.h"
#include "ingest/kinds/registry.h"
#include "ingest/objects/job_parts.h"

namespace tessera::ingest {
namespace {

constexpr std::string_view kSkipGrouper = "kai.scheduler/skip-podgrouper";

/// A volume claim that the job's controller will create need not exist yet.
void note_claims_of_controller(Reading& in) {
  if (!in.context.volumes) return;
  const std::string_view field = control_of(in.header->api_version, in.header->kind).claims_field;
  if (field.empty() || !in.root.value["spec"][field]) return;
  for (GangDraft& gang : in.gangs) {
    for (PodRole& role : gang.shape->roles) {
      PodResources resources = in.context.pod_resources[role.resources];
      resources.needs.may_create_claims = true;
      role.resources = in.context.pod_resources.number_of(resources);
    }
  }
}

class Grouper {
 public:
  Grouper(ReadContext& context, const OwnerForest& owners, const config::KindSettings& settings,
          Keep keep, Grouping& out)
      : context_(context),
        owners_(owners),
        keep_(keep),
        out_(out),
        input_{context,
               settings,
               owners,
               out.store,
               keep >= Keep::kEverything,
               keep == Keep::kTemplates},
        left_alone_(owners.trees().size()),
        meant_for_kai_(owners.trees().size()) {
    for (const PodGroupObject& group : context.pod_groups)
      input_.pod_groups.emplace(group.header.namespace_name + "/" + group.header.name, &group);
  }

  void run();

 private:
  using Node = OwnerForest::Node;
  /// An object that may head a workload.
  struct Head {
    Node node = 0;
    Dialect dialect = Dialect::kKueue;
    const Reading* inherits = nullptr;
    int depth = 0;
    bool owner_refused = false;
    const ObjectHeader* header = nullptr;  // if what it inherits is added already
    bool rest_only = false;  // a document above has taken its pods, but for those it handed off
  };

  /// Returns true if it is worth a warning that the object has no pods, and so makes no gang.
  bool needs_gang(const ObjectHeader& object) const {
    return object.role == Role::kRequest && !context_.expects_pods;
  }
  void mark_left_alone(Node root);
  void visit(const Head& head);
  void visit_below(const Head& head, const Reading* inherits, bool refused = false);
  void visit_pod(const Head& head);
  void read_bundles();
  PodList pods_below(Node node) const;
  const ObjectHeader& header_of(const Head& head);
  void read(Head head, const WorkloadKind* kind, PodList pods);
  bool apply_documents(Head& head, const WorkloadKind* kind, PodList& pods, bool fallback);
  bool run_rule(const Head& head, Reading& in, const std::function<void()>& rule);
  void add_default_gang(Node root);
  void default_rule(Reading& in) const;
  void take_gangs(const Head& head, Reading& in);
  void tell_refused(Reading& in);
  std::string missing_owner(const Head& head) const;
  const std::vector<std::string>& classes();

  ReadContext& context_;
  const OwnerForest& owners_;
  const Keep keep_;
  Grouping& out_;
  RuleInput input_;
  const WorkloadKind* const pod_kind_ = find_workload_kind("", "Pod");
  std::vector<bool> left_alone_, meant_for_kai_;  // by node
  std::map<std::tuple<std::string_view, std::string_view, Dialect>, std::vector<Head>> bundles_;
  std::vector<std::string> classes_;

  // Of the top owner that is being read.
  bool has_documents_ = false;  // a ResourceInterface exists for it or an object below
  PodList default_pods_;
  BuiltInInterfaces built_in_{context_, owners_};
};

void Grouper::run() {
  for (Node node = 0; node < owners_.trees().size(); ++node) {
    if (owners_.trees().parent(node) != OwnerForest::kNone || owners_.lost_its_pods(node)) continue;
    const Dialect dialect = dialect_of(owners_, node, input_.settings);
    if (dialect == Dialect::kKai) mark_left_alone(node);
    if (dialect == Dialect::kKai && is_meant_for_kai(owners_, node, input_.settings)) {
      for (const Node each : owners_.below(node)) meant_for_kai_[each] = true;
    }
    has_documents_ =
        std::any_of(owners_.below(node).begin(), owners_.below(node).end(), [&](Node each) {
          return !interfaces_of(context_, owners_.header(each).group, owners_.header(each).kind)
                      .empty();
        });
    visit({node, dialect});
    add_default_gang(node);
    if (keep_ == Keep::kTemplates) continue;
    out_.store.texts.clear();
    for (const Node below : owners_.below(node)) {
      if (owners_.job(below) != nullptr) context_.jobs[below].text.reset();
    }
  }
  has_documents_ = false;
  read_bundles();
}

void Grouper::mark_left_alone(Node root) {
  for (const Node node : owners_.below(root)) {
    const ObjectHeader& header = owners_.header(node);
    const bool is_pod = owners_.job(node) == nullptr;
    left_alone_[node] = header.annotation(kSkipGrouper) == "true" ||
                        (node != root && left_alone_[owners_.trees().parent(node)]) ||
                        (is_pod && input_.settings.kai_cluster() && !owners_.pod(node).of_kai &&
                         !owners_.pod(node).managed);
  }
}

void Grouper::visit(const Head& head) {
  const JobObject* job = owners_.job(head.node);
  if (head.depth > OwnerForest::kMostOwners) {
    context_.error(owners_.header(head.node), {}, "metadata.ownerReferences",
                   "Too many: at most 16 owners are read above a workload");
  } else if (job == nullptr) {
    if (!left_alone_[head.node] && !head.owner_refused) visit_pod(head);
  } else if (!left_alone_[head.node]) {
    if (job->kind != nullptr || has_documents_ || owners_.below(head.node).size() > 1)
      read(head, job->kind, pods_below(head.node));
  } else if (needs_gang(job->header) && owners_.below(head.node).size() == 1) {
    context_.warning(job->header, {}, "",
                     "makes no gang: it has the annotation " + std::string(kSkipGrouper));
  }
}

void Grouper::visit_below(const Head& head, const Reading* inherits, bool refused) {
  for (const Node child : owners_.trees().children(head.node))
    visit({child, head.dialect, inherits, head.depth + 1, refused, nullptr, head.rest_only});
}

void Grouper::visit_pod(const Head& head) {
  const PodObject& pod = owners_.pod(head.node);
  const bool kai = head.dialect == Dialect::kKai;
  if (!named_pod_group(pod.header).empty() && (head.depth == 0 || !input_.everything)) return;
  if (!kai) visit_below(head, nullptr);
  if (const std::string_view key = pod_kind_->bundle(pod.header, head.dialect); !key.empty()) {
    return bundles_[{pod.header.namespace_name, key, head.dialect}].push_back(
        {head.node, head.dialect, nullptr, head.depth, false, &header_of(head)});
  }
  const ObjectHeader::Owner* owner = controller_of(pod.header);
  if (head.depth == 0 && owner != nullptr && !places_pods_alone(*owner)) return;
  const bool alone = !kai || owners_.below(head.node).size() == 1;
  // No owner had a rule for it, and the rule of pods is for those without an owner.
  const bool unclaimed = has_documents_ && kai && head.inherits != nullptr &&
                         (head.inherits->kind == nullptr || head.inherits->kind->read == nullptr);
  if (alone && (pod.ended || (!pod.record.node.empty() && !input_.everything && !unclaimed)))
    return;
  PodList pods = alone ? PodList{&pod} : pods_below(head.node);
  if (!pods.empty()) read(head, unclaimed ? nullptr : pod_kind_, std::move(pods));
}

/// The oldest pod stands for its bundle.
void Grouper::read_bundles() {
  for (auto& [key, heads] : bundles_) {
    std::sort(heads.begin(), heads.end(), [&](const Head& a, const Head& b) {
      const ObjectHeader &x = owners_.header(a.node), &y = owners_.header(b.node);
      return std::tuple(x.created, x.name.size(), std::string_view(x.name)) <
             std::tuple(y.created, y.name.size(), std::string_view(y.name));
    });
    PodList pods;
    for (const Head& head : heads) {
      const PodList more =
          head.dialect == Dialect::kKai ? pods_below(head.node) : PodList{&owners_.pod(head.node)};
      pods.insert(pods.end(), more.begin(), more.end());
    }
    if (!pods.empty()) read(heads[0], pod_kind_, std::move(pods));
  }
}

PodList Grouper::pods_below(Node node) const {
  PodList pods;
  for (const Node each : owners_.below(node)) {
    if (owners_.job(each) == nullptr && !left_alone_[each] && !owners_.pod(each).ended)
      pods.push_back(&owners_.pod(each));
  }
  return pods;
}

const ObjectHeader& Grouper::header_of(const Head& head) {
  const ObjectHeader& own = owners_.header(head.node);
  if (head.inherits == nullptr || head.header != nullptr)
    return head.header == nullptr ? own : *head.header;
  ObjectHeader& made = out_.store.headers.emplace_back(own);
  inherit_metadata(*head.inherits->header, input_.settings, made);
  return made;
}

/// For an owner without a rule. To KAI its pods are one group, unless it hides a kind with a rule.
void Grouper::default_rule(Reading& in) const {
  const std::span<const Node> below = owners_.below(in.node).subspan(1);
  const bool hides = std::any_of(below.begin(), below.end(), [&](Node node) {
    const WorkloadKind* kind = owners_.job(node) == nullptr ? nullptr : owners_.job(node)->kind;
    return kind != nullptr &&
           !(kind->building_block && (input_.settings.kai_cluster() || in.kind != nullptr));
  });
  const auto is_lone_gpu_pod = [](const PodObject* pod) {
    return pod->record.node.empty() && pod->record.request.get(topology::gpu_resource()) > 0 &&
           pod->pod_group.empty() && !pod->header.labels.contains(kPodGroupNameLabel);
  };
  const bool is_unread = in.kind == nullptr && !in.kai() && !hides && !has_documents_;
  if (is_unread && std::count_if(in.pods.begin(), in.pods.end(), is_lone_gpu_pod) > 1)
    context_.warning(*in.header, {}, "", lone_pods_warning(in.header->kind));
  if (!in.kai() || in.pods.empty() || hides || has_documents_) return in.hand_off();
  add_gang_of_pods(in, in.pods, 1);
}

void Grouper::read(Head head, const WorkloadKind* kind, PodList pods) {
  head.header = &with_shared_labels(input_, head.node, header_of(head));
  if ((head.rest_only && pods.empty()) || apply_documents(head, kind, pods, false)) return;
  if (const ResourceInterface* document = built_in_.of(head.node)) {
    Reading in(input_, head.node, *head.header, kind, Dialect::kKai);
    run_rule(head, in, [&] {
      check_object(in);
      add_declared_gangs(in, *document);
    });
    return;
  }
  Reading in(input_, head.node, *head.header, kind, head.dialect);
  in.pods = std::move(pods);
  const bool good = run_rule(head, in, [&] {
    if (only_children_are_queued(in)) return in.hand_off(Handoff::kWithoutLabels);
    if (kind == nullptr || kind->read == nullptr) return default_rule(in);
    check_object(in);
    kind->read(in);
  });
  if (!good || in.handoff == Handoff::kNo ||
      (in.gangs.empty() && apply_documents(head, kind, in.pods, true)))
    return;
  if (owners_.job(head.node) == nullptr) {
    default_pods_.insert(default_pods_.end(), in.pods.begin(), in.pods.end());
    return;
  }
  const Owns role = kind == nullptr ? Owns::kNothing : kind->owns;
  if (needs_gang(*in.header) &&
      (role == Owns::kWorkloads || role == Owns::kPods || has_documents_) &&
      owners_.below(head.node).size() == 1) {
    in.root.warn(
        "makes no gang: only the objects and pods that it owns are read, and the input has none");
  }
  const bool inherits = in.kai() || role == Owns::kGangs || has_documents_;
  visit_below(head, inherits && in.handoff != Handoff::kWithoutLabels ? &in : nullptr);
}

/// Those that go before the built-in rule, or after it. False: `pods` are left for the next rule.
bool Grouper::apply_documents(Head& head, const WorkloadKind* kind, PodList& pods, bool fallback) {
  using Mode = ResourceInterface::Mode;
  const ObjectHeader& header = *head.header;
  for (const auto& document :
       has_documents_ ? interfaces_of(context_, header.group, header.kind) : Interfaces()) {
    // Kueue knows no such documents.
    const bool late =
        document->mode == Mode::kFallback || input_.settings.dialect == Dialect::kKueue;
    const bool by_default = document->mode == Mode::kDefault;
    if (late != fallback || !document->takes(header.version) ||
        (document->groups.empty() && !by_default))
      continue;
    Reading in(input_, head.node, header, kind, Dialect::kKai);
    in.pods = pods;
    const bool good = by_default || run_rule(head, in, [&] {
                        check_object(in);
                        in.annotation(kKaiTopology);  // it is no fault if no level needs it
                        pods = add_declared_gangs(in, *document);
                      });
    if (by_default && pods.empty() && needs_gang(header))
      in.root.warn("makes no gang: ResourceInterface " + document->name +
                   " asks for the default rule, which needs its pods");
    if (!good || pods.empty()) return true;
    if (by_default || document->unclassified == ResourceInterface::Unclassified::kDefault) {
      default_pods_.insert(default_pods_.end(), pods.begin(), pods.end());
      return true;
    }
    for (const PodObject* pod : in.pods) left_alone_[owners_.node_of(*pod)] = true;
    for (const PodObject* pod : pods) left_alone_[owners_.node_of(*pod)] = false;
    head.rest_only = true;
  }
  return false;
}

void Grouper::add_default_gang(Node root) {
  if (default_pods_.empty()) return;
  Reading in(input_, root, owners_.header(root), nullptr, Dialect::kKai);
  in.pods = std::exchange(default_pods_, {});
  run_rule({root, Dialect::kKai}, in,
           [&] { add_gang_of_pods(in, in.pods, 1).members_only = true; });
}

/// Takes the gangs and findings of a rule. False: the object is refused.
bool Grouper::run_rule(const Head& head, Reading& in, const std::function<void()>& rule) {
  if (head.inherits != nullptr) in.handed = head.inherits->handoff;
  in.meant_for_kai = meant_for_kai_[head.node];
  const std::size_t errors = context_.error_count();
  rule();
  if (in.gangs.empty() || context_.error_count() != errors) {
    auto& list = in.header->role == Role::kRequest ? context_.errors : context_.name_faults;
    list.insert(list.end(), in.findings.invalid.begin(), in.findings.invalid.end());
  }
  context_.name_faults.insert(context_.name_faults.end(), in.kueue_refusals.begin(),
                              in.kueue_refusals.end());
  if (context_.error_count() != errors) {
    context_.inventory.refused.push_back(
        {in.header->kind, in.header->namespace_name, in.header->name});
    for (const PodObject* pod : in.pods) out_.refused.push_back({pod, context_.errors[errors]});
    if (!input_.everything && owners_.job(head.node) != nullptr) visit_below(head, nullptr, true);
    return false;
  }
  find_unmet_levels(in);
  note_claims_of_controller(in);
  warn_unused_tree_annotations(in);
  tell_refused(in);
  take_gangs(head, in);
  return true;
}

/// Kueue places pods whatever their labels, and a pod that runs needs no leaf.
void Grouper::tell_refused(Reading& in) {
  for (RefusedPod& each : in.refused) {
    left_alone_[owners_.node_of(*each.pod)] = true;
    if (!input_.everything && !(in.kai() && each.pod->record.node.empty())) continue;
    (each.pod->header.role == Role::kRequest ? context_.errors : context_.warnings)
        .push_back(each.why);
    out_.refused.push_back(std::move(each));
  }
}

void Grouper::take_gangs(const Head& head, Reading& in) {
  for (GangDraft& gang : in.gangs) {
    if (in.kai()) settle_kai_terms(in, classes(), gang);
  }
  const std::vector<std::string> phrases = phrases_left(in);
  for (GangDraft& gang : in.gangs) {
    if (head.rest_only && gang.members.empty() && !gang.declared) continue;
    gang.members_only = gang.members_only || head.rest_only;
    gang.not_honoured.insert(gang.not_honoured.end(), phrases.begin(), phrases.end());
    gang.kueue.refusals = in.kueue_refusals;
    if (gang.subject->kind != "Pod") {
      if (gang.is_whole_object()) gang.progress = progress_of(owners_, head.node);
      if ((gang.declared || gang.members_only) && !gang.members.empty())
        gang.progress.running = false;
      if (gang.held_by.empty()) gang.held_by = missing_owner(head);
    }
    out_.gangs.push_back(std::move(gang));
  }
}

/// What a job waits for whose controller makes one gang of it and of others, and is not read.
std::string Grouper::missing_owner(const Head& head) const {
  const ObjectHeader& header = owners_.header(head.node);
  const ObjectHeader::Owner* owner = controller_of(header);
  if (owner == nullptr ||
      !(is_job_kind(*owner) || is_declared(context_, owner->api_version, owner->kind)) ||
      (head.depth > 0 && !head.owner_refused))
    return {};
  const WorkloadKind* kind = owners_.job(head.node)->kind;
  if (kind != nullptr && kind->owns == Owns::kMembers) return {};
  if (!head.owner_refused && owners_.find(split_api_version(owner->api_version).group, owner->kind,
                                          header.namespace_name, owner->name) != OwnerForest::kNone)
    return {};
  return owner_text(*owner) + ", which owns it and " +
         (head.owner_refused ? "was refused with an error" : "is not in the input");
}

const std::vector<std::string>& Grouper::classes() {
  if (!classes_.empty()) return classes_;
  classes_ = {"system-cluster-critical", "system-node-critical"};
  for (const auto& each : kKaiClasses) classes_.emplace_back(each.first);
  for (const PriorityClassObject& each : context_.priority_classes) classes_.push_back(each.name);
  std::sort(classes_.begin(), classes_.end());
  return classes_;
}

}  // namespace

void group_objects(ReadContext& context, const OwnerForest& owners,
                   const config::KindSettings& settings, Keep keep, Grouping& out) {
  Grouper(context, owners, settings, keep, out).run();
}

}  // namespace tessera::ingest
