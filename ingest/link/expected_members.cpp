// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/expected_members.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <utility>

#include "ingest/annotations/foreign_requests.h"
#include "ingest/drafts/shapes.h"
#include "ingest/fields/api_names.h"
#include "ingest/fields/metadata.h"
#include "ingest/groups/dialects.h"
#include "ingest/groups/every_kind.h"
#include "ingest/groups/pod_groups.h"
#include "ingest/kinds/declared/resolution.h"
#include "ingest/kinds/registry.h"
#include "ingest/link/workload_index.h"
#include "ingest/objects/job_parts.h"
#include "ingest/objects/pod_template.h"

namespace tessera::ingest {
namespace {

std::string object_identity(const ObjectHeader& object) {
  return object.group + " " + object.display();
}

/// What all pods of a template have in common. Findings about them point to the job.
PodObject pod_of_template(const ObjectHeader& job, reader::Value metadata, reader::Value spec) {
  PodObject pod;
  ObjectHeader& header = pod.header;
  header.api_version = header.version = "v1";
  header.kind = "Pod";
  header.namespace_name = pod.record.namespace_name = job.namespace_name;
  header.created = job.created;
  header.role = job.role;
  header.where = job.where;
  header.number = job.number;
  for (auto v = metadata["labels"].first(); v; v = v.next())
    header.labels.emplace(v.key(), v.text());
  for (auto v = metadata["annotations"].first(); v; v = v.next())
    header.annotations.emplace(v.key(), v.text());
  header.member_of = core_pod_group(spec);
  pod.of_kai = spec["schedulerName"].text() == "kai-scheduler";
  if (const auto group = foreign_pod_group(metadata, spec))
    pod.pod_group = group->name + " (" + group->mark + ")";
  return pod;
}

void add_grouped_templates(const ObjectHeader& job, reader::Value at, std::vector<PodObject>& out) {
  const reader::Value spec = at["spec"];
  if (!spec["containers"]) {
    for (reader::Value v = at.first(); v; v = v.next()) add_grouped_templates(job, v, out);
  } else if (foreign_pod_group(at["metadata"], spec)) {
    out.push_back(pod_of_template(job, at["metadata"], spec));
  }
}

bool asks_for_a_level(const GangShape& shape) {
  bool asks = std::any_of(shape.roles.begin(), shape.roles.end(), [](const PodRole& role) {
    return role.pods.topology.required || role.pods.topology.preferred ||
           role.pods.topology.balance || !role.pods.topology.layers.empty();
  });
  for_each_group(shape.root, [&](const GroupDraft& group) {
    asks = asks || group.topology || group.exclusive.level;
  });
  return asks;
}

class MemberMaker {
 public:
  using Node = OwnerForest::Node;

  MemberMaker(ReadContext& context, const config::KindSettings& settings)
      : context_(context),
        owners_(context),
        workloads_(context, owners_),
        input_{context, settings, owners_, store_},
        replaced_(context.jobs.size()) {
    for (const PodGroupObject& group : context.pod_groups)
      input_.pod_groups.emplace(group.header.namespace_name + "/" + group.header.name, &group);
    for (const PodObject& pod : context.pods) {
      const ObjectHeader* group = pod.ended ? nullptr : group_of(pod);
      if (group == nullptr) continue;
      uses_[group].goes_on = true;
      uses_[group].managed = uses_[group].managed || pod.managed;
      names_.insert(pod.header.namespace_name + "/" + pod.header.name);
    }
  }

  void add_job(Node node, const std::vector<PodObject>& templates);
  /// Changes the lists of the context, so this is the last call.
  void finish(ExpectedMembers& out);

 private:
  struct Use {
    bool goes_on = false;  // a pod or an unfinished job names the group
    bool managed = false;
  };

  const ObjectHeader* group_of(const PodObject& pod) const;
  bool may_be_replaced(Node node, const JobProgress& progress) const;
  bool replace(Node node);
  void add_pods(const GangDraft& gang, const PodRole& role, std::vector<std::string> phrases);

  ReadContext& context_;
  const OwnerForest owners_;
  const WorkloadIndex workloads_;
  DraftStore store_;
  RuleInput input_;
  std::map<const ObjectHeader*, Use> uses_;
  std::set<std::string> names_;  // of members, with their namespace
  std::vector<bool> replaced_;   // by job
  std::vector<PodObject> made_;
};

/// The object that heads the gang of a member. Null: the pod names no group of the input.
const ObjectHeader* MemberMaker::group_of(const PodObject& pod) const {
  const ObjectHeader& own = pod.header;
  if (const std::string name = named_pod_group(own); !name.empty() && (pod.of_kai || pod.managed)) {
    const auto found = input_.pod_groups.find(own.namespace_name + "/" + name);
    if (found != input_.pod_groups.end()) return &found->second->header;
  }
  for (const WorkloadKind& kind : workload_kinds()) {
    const std::string_view name = kind.owns == Owns::kMembers ? kind.named_by(own) : "";
    const Node found = name.empty() ? OwnerForest::kNone
                                    : owners_.find(kind.group, kind.kind, own.namespace_name, name);
    if (found == OwnerForest::kNone) continue;
    // A group that a job owns is a part of that job's gang.
    const JobObject* top = owners_.job(owners_.trees().root(found));
    if (top != nullptr && top->kind != nullptr && top->kind->owns == Owns::kMembers)
      return &top->header;
  }
  return nullptr;
}

bool MemberMaker::may_be_replaced(Node node, const JobProgress& progress) const {
  const ObjectHeader& job = owners_.header(node);
  const std::span<const Node> below = owners_.below(node);
  const bool runs =
      progress.running || (progress.active && context_.pods.empty() && !context_.has_some_pods);
  return !runs && !job.deleted && owners_.trees().parent(node) == OwnerForest::kNone &&
         !owners_.lost_its_pods(node) && job.label(kQueueLabel).empty() &&
         job.annotation(annotation::kScheduled).empty() && !workloads_.at_or_above(node) &&
         interfaces_of(context_, job.group, job.kind).empty() &&
         std::all_of(below.begin(), below.end(),
                     [&](Node each) { return owners_.job(each) != nullptr; });
}

void MemberMaker::add_job(Node node, const std::vector<PodObject>& templates) {
  const JobProgress progress = progress_of(owners_, node);
  bool named = false, managed = false;
  for (const PodObject& pod : templates) {
    const ObjectHeader* group = group_of(pod);
    if (group == nullptr) continue;
    Use& use = uses_[group];
    use.goes_on = use.goes_on || !progress.finished;
    named = true;
    managed = managed || use.managed;
  }
  if (!named || managed || progress.finished || !may_be_replaced(node, progress)) return;
  const std::size_t errors = context_.errors.size(), warnings = context_.warnings.size();
  if (replace(node)) {
    for (const Node each : owners_.below(node)) replaced_[each] = true;
  } else {  // the grouping step will find the same again
    context_.errors.resize(errors);
    context_.warnings.resize(warnings);
  }
}

/// Runs the rule of the job's kind. False: no pods are made.
bool MemberMaker::replace(Node node) {
  const JobObject& job = *owners_.job(node);
  const std::size_t errors = context_.error_count();
  Reading in(input_, node, job.header, job.kind, dialect_of(owners_, node, input_.settings));
  check_object(in);
  job.kind->read(in);
  std::int64_t pods = std::ssize(made_);
  for (const GangDraft& gang : in.gangs) {
    for (const PodRole& role : gang.shape->roles) pods += role.pods.count;
  }
  if (context_.error_count() != errors || !in.findings.invalid.empty() ||
      pods == std::ssize(made_) || pods > kMostPodsOfTrees)
    return false;
  std::vector<std::string> phrases = phrases_left(in);
  std::erase_if(phrases, [](const std::string& each) { return each.starts_with("pod group "); });
  if (asks_for_a_level(*in.gangs[0].shape)) {
    phrases.push_back("the topology request of " + job.header.display() +
                      ", whose pods are placed by their pod group");
  }
  for (const GangDraft& gang : in.gangs) {
    for (const PodRole& role : gang.shape->roles) add_pods(gang, role, phrases);
  }
  return true;
}

void MemberMaker::add_pods(const GangDraft& gang, const PodRole& role,
                           std::vector<std::string> phrases) {
  auto asked = std::make_shared<PodSetReading>();
  asked->pod_set = role.pods;
  asked->pod_set.topology = {};
  asked->pod_set.unit.clear();
  asked->pod_set.index.reset();
  asked->pod_set.min_count.reset();
  asked->kai_queue = role.kai_queue;
  asked->spec.resources = role.resources;
  asked->spec.priority_class = role.priority_class;
  asked->spec.not_honoured = std::move(phrases);
  PodObject common = pod_of_template(*gang.header, role.metadata, role.spec);
  common.asked = std::move(asked);
  common.priority_class = role.priority_class;
  common.record.request = role.pods.request;
  for (std::int64_t rank = 0; rank < role.pods.count; ++rank) {
    ExpectedPod expected = expected_pod(gang, role, rank);
    std::string name = expected.name;
    for (int i = 0; !names_.insert(common.header.namespace_name + "/" + name).second; ++i)
      name = with_hash(expected.name, expected.name + gang.origin.display() + std::to_string(i));
    PodObject& pod = made_.emplace_back(common);
    pod.header.name = pod.record.name = std::move(name);
    pod.header.labels = std::move(expected.labels);
  }
}

void MemberMaker::finish(ExpectedMembers& out) {
  for (const auto& [group, use] : uses_) {
    if (!use.goes_on) out.finished.insert(object_identity(*group));
  }
  std::vector<JobObject> kept;
  for (std::size_t i = 0; i < replaced_.size(); ++i) {
    if (!replaced_[i]) kept.push_back(std::move(context_.jobs[i]));
  }
  context_.jobs = std::move(kept);
  std::move(made_.begin(), made_.end(), std::back_inserter(context_.pods));
}

}  // namespace

std::vector<PodObject> grouped_templates(const JobObject& job) {
  std::vector<PodObject> found;
  if (job.kind != nullptr && job.kind->read != nullptr && job.kind->owns != Owns::kMembers)
    add_grouped_templates(job.header, job.root()["spec"], found);
  return found;
}

bool ExpectedMembers::has_finished(const ObjectHeader& group) const {
  return !finished.empty() && finished.contains(object_identity(group));
}

ExpectedMembers add_expected_members(ReadContext& context, const config::KindSettings& settings) {
  ExpectedMembers out{context.pods.size()};
  const std::vector<JobObject>& jobs = context.jobs;
  if (context.pod_groups.empty() && std::none_of(jobs.begin(), jobs.end(), [](const auto& job) {
        return job.kind != nullptr && job.kind->owns == Owns::kMembers;
      }))
    return out;
  // By name, so that the order of the input does not decide which jobs the limit leaves out.
  std::map<std::string, std::pair<OwnerForest::Node, std::vector<PodObject>>> naming;
  for (OwnerForest::Node node = 0; node < jobs.size(); ++node) {
    if (std::vector<PodObject> templates = grouped_templates(jobs[node]); !templates.empty())
      naming.try_emplace(object_identity(jobs[node].header), node, std::move(templates));
  }
  if (naming.empty()) return out;
  MemberMaker maker(context, settings);
  for (const auto& [name, job] : naming) maker.add_job(job.first, job.second);
  maker.finish(out);
  return out;
}

}  // namespace tessera::ingest
