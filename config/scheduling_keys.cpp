// SPDX-License-Identifier: Apache-2.0
// The keys that the scheduler reads, in files as in a server.
#include <algorithm>
#include <cmath>

#include "config/key_makers.h"
#include "config/schema.h"

namespace tessera::config {
namespace {

using topology::TopologyLevel;
using topology::TopologySpec;
using enum Key::Style;

Key required(Key key) { return with(&Key::is_required, std::move(key)); }
Key if_set(Key key) { return with(&Key::is_shown_if_set, std::move(key)); }

/// Returns true if no earlier item of the list has the same value of that member as the last.
template <class Value>
bool is_last_unique(const std::vector<Value>& list, std::string Value::*member) {
  return std::none_of(list.begin(), list.end() - 1,
                      [&](const Value& each) { return each.*member == list.back().*member; });
}

bool check_topology(const Given& given, Item at) {
  constexpr std::size_t kMostLevels = 16;
  const TopologySpec& topology = owner<TopologySpec>(at);
  const Given levels = given.child("levels");
  levels.require(topology.levels.size() <= kMostLevels, "a topology has at most 16 levels");
  for (std::size_t i = 0; i < topology.levels.size(); ++i) {
    const Given level{given.file, levels.value, ValueReader::numbered(levels.field, i)};
    const topology::Symbol label = topology.levels[i].label;
    level.require(label != topology::hostname_label() || i + 1 == topology.levels.size(),
                  "kubernetes.io/hostname may only be the last level");
    for (std::size_t j = 0; j < i; ++j)
      level.require(topology.levels[j].label != label,
                    "level \"" + label.str() + "\" is given twice");
  }
  return given.child("name").require(is_last_unique(at.settings.topologies, &TopologySpec::name),
                                     "topology \"" + topology.name + "\" is given twice");
}

Key levels_key() {
  Key policy = scalar("sparePolicy", &TopologyLevel::spare_policy, one_of({"Soft", "Hold"}),
                      "Hold keeps the spares free. With Soft, they only affect even parts.");
  policy.words = [all = policy.words](Item at) {
    return owner<TopologyLevel>(at).spares > 0 ? all(at) : std::vector<std::string>();
  };
  policy.default_words = {"Soft"};
  Key key = required(
      maps("levels", &TopologySpec::levels, "The levels, from the largest domain to the smallest.",
           {required(text("label", &TopologyLevel::label, "The node label that names the domain.")),
            if_set(text("alias", &TopologyLevel::alias, "A short name for flags and messages.")),
            if_set(text("display", &TopologyLevel::display,
                        "A node label whose value is shown for the domain.")),
            if_set(scalar("spares", &TopologyLevel::spares, between(0, 1'000'000),
                          "The number of hosts of each domain that are meant as spares.")),
            policy}));
  key.style = kItemsOnOneLine;
  key.check = [](const Given& given, Item at) {
    TopologyLevel& level = owner<TopologyLevel>(at);
    if (!given.child("spares").require(
            level.spares == 0 || level.label != topology::hostname_label(),
            "a host has no spare hosts: write this at the rack"))
      level.spares = 0;
    return true;
  };
  return key;
}

Key topologies_key() {
  return with(
      &Key::check,
      maps("topologies", &Settings::topologies,
           "A list of topologies, besides the Topology objects.",
           {required(text("name", &TopologySpec::name, "The name by which a flavor asks for it.")),
            levels_key(),
            scalar("unlabelledNodes", &TopologySpec::unlabelled,
                   one_of({"Exclude", "UnconstrainedOnly"}),
                   "Whether nodes without a level's label take pods that ask for no level.")}),
      check_topology);
}

/// `take` gets each entry of the map with its resource.
Key amounts(const char* name, const char* about,
            void (*take)(const Given&, const std::string&, Item),
            std::vector<std::string> (*words)(Item)) {
  Key key{name, about, {Form::Type::kAmounts}};
  key.read = [take](const Given& given, Item at) {
    if (!given.require(given.value.is(reader::Type::kMap), "expected a map")) return;
    for (reader::Value each = given.value.first(); each; each = each.next()) {
      const std::string resource(each.key());
      take({given.file, each, given.field + "." + resource}, resource, at);
    }
  };
  key.words = words;
  return key;
}

Key outputs_key() {
  return amounts(
      "outputs", "The resources that one unit of the input counts as, each with its factor.",
      [](const Given& given, const std::string& resource, Item at) {
        const auto factor = topology::Quantity::parse(given.file.text(given.value, given.field));
        if (!factor) return given.file.report(given.value, given.field, factor.error().message);
        if (given.require(factor->nano_value().has_value(),
                          "\"" + factor->canonical() + "\" is too large for a factor"))
          owner<ResourceTransformation>(at).outputs.emplace_back(resource, *factor);
      },
      [](Item at) {
        std::vector<std::string> words;
        for (const auto& [resource, factor] : owner<ResourceTransformation>(at).outputs)
          words.push_back(yaml_text(resource) + ": " + yaml_text(factor.canonical()));
        return words;
      });
}

bool check_mapping(const Given& given, Item at) {
  const std::vector<DeviceClassMapping>& all = at.settings.resources.device_classes;
  bool is_new = true;
  given.child("deviceClassNames").for_each([&](const Given& name) {
    const auto has_it = [&](const DeviceClassMapping& other) {
      return std::count(other.classes.begin(), other.classes.end(), name.value.text()) > 0;
    };
    is_new = is_new && name.require(std::none_of(all.begin(), all.end() - 1, has_it),
                                    "\"" + std::string(name.value.text()) + "\" is mapped twice");
  });
  return is_new;
}

Key resources_key() {
  using Rule = ResourceTransformation;
  Key mappings = maps(
      "deviceClassMappings", &ResourceRules::device_classes,
      "The device classes that count as a resource. Unless it is listed, gpu.nvidia.com counts as "
      "nvidia.com/gpu.",
      {required(text("name", &DeviceClassMapping::name, "The resource.")),
       required(texts("deviceClassNames", &DeviceClassMapping::classes, "The classes."))});
  mappings.check = check_mapping;
  Key excluded = texts("excludeResourcePrefixes", &ResourceRules::excluded_prefixes,
                       "Quota ignores the resources whose names begin with one of these.");
  excluded.check = [](const Given&, Item at) {
    std::erase(at.settings.resources.excluded_prefixes, "");
    return true;
  };
  Key rules = maps("transformations", &ResourceRules::transformations,
                   "The resources that count as others.",
                   {required(text("input", &Rule::input, "The resource that pods request.")),
                    scalar("strategy", &Rule::replaces, one_of({"Retain", "Replace"}),
                           "Whether the input still counts too."),
                    if_set(text("multiplyBy", &Rule::multiply_by,
                                "A resource by whose amount the input is multiplied first.")),
                    outputs_key()});
  rules.check = [](const Given& given, Item at) {
    return given.child("input").require(
        is_last_unique(at.settings.resources.transformations, &Rule::input),
        "\"" + owner<Rule>(at).input + "\" is transformed twice");
  };
  return map("resources", "What quota counts, as in Kueue's configuration.",
             {mappings, excluded, rules});
}

Key kai_key() {
  const auto label = [](const char* name, std::string KindSettings::*member, const char* about) {
    return with(&Key::check, text(name, member, about), [member](const Given&, Item at) {
      if ((at.settings.kinds.*member).empty()) at.settings.kinds.*member = KindSettings().*member;
      return true;
    });
  };
  const Key defaults =
      maps("defaultsPerType", &KindSettings::defaults,
           "What the workloads of a kind get if they name nothing themselves.",
           {required(text("typeName", &KindDefaults::kind, "The kind.")),
            text("group", &KindDefaults::group, "The API group of the kind."),
            text("priorityName", &KindDefaults::priority_class, "Their priority class."),
            text("preemptibility", &KindDefaults::preemptibility, "Their preemptibility.")});
  return map(
      "kai", "The settings of KAI's dialect.",
      {label("queueLabelKey", &KindSettings::queue_label, "The label that names a KAI Queue."),
       label("nodePoolLabelKey", &KindSettings::node_pool_label,
             "The label that names a node pool."),
       scalar("gangKnative", &KindSettings::gang_knative, Form::flag(),
              "The pods of a Knative revision are one gang."),
       if_set(
           scalar("replaced", &KindSettings::replaces_kai, Form::flag(),
                  "KAI's own workloads get its default minimum and its node pools. The "
                  "scheduler name kai-scheduler sets this, unless you ask for Kueue's dialect.")),
       with(&Key::style, defaults, kItemsOnOneLine)});
}

Key kinds_key() {
  return map(
      "kinds", "How manifests become gangs (docs/reference/workload-kinds.md).",
      {computed(
           "dialect", one_of({"Auto", kDialectNames[0], kDialectNames[1]}),
           "Whose rules read every workload. With Auto, its annotations decide.",
           [](Item at) {
             const std::optional<Dialect>& own = at.settings.kinds.dialect;
             return own ? static_cast<std::int64_t>(*own) + 1 : 0;
           },
           [](Item at, std::int64_t chosen) {
             if (chosen > 0) at.settings.kinds.dialect = static_cast<Dialect>(chosen - 1);
           }),
       scalar("defaultDialect", &KindSettings::default_dialect,
              one_of({kDialectNames.begin(), kDialectNames.end()}),
              "The dialect of a workload whose annotations do not decide."),
       computed(
           "segmentMinimum", one_of({kSegmentMinimumNames.begin(), kSegmentMinimumNames.end()}),
           "How a gang's minimum is divided among its segments. Whole rounds it up to full "
           "segments, and Exact does not. Partial, or its other name Seed, also lets further "
           "segments start with any number of pods.",
           [](Item at) { return static_cast<std::int64_t>(at.settings.kinds.segment_minimum); },
           [](Item at, std::int64_t chosen) {
             at.settings.kinds.segment_minimum =
                 std::min(static_cast<SegmentMinimum>(chosen), SegmentMinimum::kSeed);
           }),
       kai_key()});
}

Key fair_sharing_key() {
  using enum FairStrategy;
  Key strategies = computed(
      "preemptionStrategies",
      {Form::Type::kChoices, {"LessThanOrEqualToFinalShare", "LessThanInitialShare"}},
      "The conditions under which a queue may preempt another one, as in Kueue.",
      [](Item at) {
        std::int64_t bits = 0;
        for (const FairStrategy each : at.settings.fair_sharing)
          bits |= 1 << static_cast<int>(each);
        return bits;
      },
      [](Item at, std::int64_t bits) {
        if (bits == 1 || bits == 2)
          at.settings.fair_sharing = {bits == 1 ? kFinalShare : kInitialShare};
      });
  strategies.check = [final_share = strategies.form.choices[0]](const Given& given, Item at) {
    const bool is_in_order = given.value.size() == at.settings.fair_sharing.size() &&
                             given.value.first().text() == final_share;
    return given.require(
        given.value.size() < 2 || is_in_order,
        "must be one strategy, or LessThanOrEqualToFinalShare and then LessThanInitialShare");
  };
  Key key = map("fairSharing",
                "If it is present, the ClusterQueues of a cohort share its quota by their weights.",
                {strategies});
  key.size = [](Item at) -> std::size_t { return at.settings.fair_sharing.empty() ? 0 : 1; };
  key.resize = [](Item at, std::size_t size) {
    at.settings.fair_sharing = {kFinalShare, kInitialShare};
    at.settings.fair_sharing.resize(2 * size);
  };
  return key;
}

Key fair_use_key() {
  constexpr std::int64_t kYear = 8760 * kNanosPerHour;
  return optional_map(
      "admissionFairSharing", &Settings::fair_use,
      "If it is present, queues that have used less in the past go first.",
      {scalar("usageHalfLifeTime", &FairUse::half_life, duration(0, kYear),
              "Past use counts half after this time."),
       scalar("usageSamplingInterval", &FairUse::look_ahead, duration(kMillisecond, kYear),
              "An admission counts at once as if it had run this long."),
       scalar("acrossQueues", &FairUse::across_queues, Form::flag(),
              "The children of a cohort and sibling KAI Queues compete too."),
       amounts(
           "resourceWeights",
           "What one unit of each resource counts, up to 1000. Unless they are listed, "
           "nvidia.com/gpu counts 1 and other resources count 0.",
           [](const Given& given, const std::string& resource, Item at) {
             const double weight = given.file.real(given.value, given.field, 0, 1000).value_or(0);
             given.require(weight == 0 || weight >= 1e-9, "must be 0, or at least 0.000000001");
             owner<FairUse>(at).resource_weights[resource] = std::llround(weight * 1e9);
           },
           [](Item at) {
             std::vector<std::string> words;
             for (const auto& [resource, weight] : owner<FairUse>(at).resource_weights) {
               std::string fraction =
                   "." + std::to_string(core::kUseUnit + weight % core::kUseUnit).substr(1);
               fraction.erase(fraction.find_last_not_of(".0") + 1);
               words.push_back(yaml_text(resource) + ": " +
                               std::to_string(weight / core::kUseUnit) + fraction);
             }
             return words;
           })});
}

Key pods_ready_key() {
  const Form seconds = between(0, 1'000'000'000);
  const Key requeuing =
      map("requeuingStrategy", "How such a gang waits again, as in Kueue.",
          {scalar("timestamp", &PodsReady::orders_by_eviction, one_of({"Creation", "Eviction"}),
                  "The time that gives it its place in the queue."),
           scalar("backoffLimitCount", &PodsReady::backoff_limit_count, between(0, 1'000'000),
                  "If it is set, the gang is deactivated after more timeouts than this."),
           scalar("backoffBaseSeconds", &PodsReady::backoff_base_seconds, seconds,
                  "Its wait after the first timeout. Each further timeout doubles it."),
           scalar("backoffMaxSeconds", &PodsReady::backoff_max_seconds, seconds,
                  "Its longest wait after a timeout.")});
  const Key recovery = scalar("recoveryTimeout", &PodsReady::recovery_timeout, duration(0),
                              "How long a gang that has started may have pods that are not ready. "
                              "0s means no limit.");
  return with(
      &Key::takes_null,
      optional_map("waitForPodsReady", &Settings::pods_ready,
                   "If it is present, a gang whose pods are not ready in time is evicted.",
                   {required(scalar("timeout", &PodsReady::timeout, duration(kMillisecond),
                                    "How long the pods may take after the admission.")),
                    if_set(with(&Key::takes_null, recovery)),
                    if_set(scalar("blockAdmission", &PodsReady::block_admission, Form::flag(),
                                  "No gang is admitted while the pods of another are not ready.")),
                    requeuing}));
}

/// SettingsReader resolves `extends` once it has all profiles.
Key profiles_key() {
  Key extends{"extends", "The profile that gives all other values.", {Form::Type::kText}};
  extends.read = [](const Given& given, Item) { given.file.text(given.value, given.field); };
  extends.default_words = {"default"};
  Key name =
      required(text("name", &Profile::name,
                    "The names default, kueue-0.19, backfill, goodput, long-jobs and general "
                    "are built in. The name kueue is short for kueue-0.19."));
  name.default_words = {yaml_text("")};
  Key all =
      maps("profiles", &Settings::profiles, "A list of named sets of choices.", {name, extends});
  for (const ProfileField& field : profile_fields()) {
    const std::size_t dot = field.path.find('.');
    const std::string group = dot == std::string::npos ? "" : field.path.substr(0, dot);
    if (!group.empty() && all.keys.back().name != group) all.keys.push_back(map(group, "", {}));
    (group.empty() ? all : all.keys.back())
        .keys.push_back(computed(
            field.path.substr(dot + 1), field.form, field.about,
            [&field](Item at) { return field.get(owner<Profile>(at)); },
            [&field](Item at, std::int64_t value) { field.set(owner<Profile>(at), value); }));
  }
  return all;
}

Key profile_rules_key() {
  return with(
      &Key::style,
      maps("profileRules", &Settings::profile_rules,
           "The first rule of this list that matches a workload names its profile. The profile of "
           "a rule with a queue or a kind may differ from that of the other workloads only in "
           "algorithm, localityWait, balancedPlacement, preferredAffinity and search.treeSteps. "
           "With --profile, the rules are not used.",
           {if_set(text("queue", &ProfileRule::queue,
                        "The name of a LocalQueue or a KAI Queue, which may contain *.")),
            if_set(text("kind", &ProfileRule::kind, "The kind, which may contain *.")),
            required(text("profile", &ProfileRule::profile, "The name of the profile."))}),
      kItemsOnOneLine);
}

}  // namespace

std::vector<Key> thread_keys() {
  // The levels are known only when the cluster is read, so ShardLayout::fault() checks this one.
  const auto note_place = [](const Given& given, Item at) {
    at.settings.shard_level_where = given.file.where(given.value, given.field);
    return true;
  };
  const Key threads =
      map("threads", "No decision depends on these numbers.",
          {scalar("solver", &Settings::solver_threads, between(0, 256),
                  "The threads of the solver. With 0, the number of cores decides."),
           scalar("actors", &Settings::actor_threads, between(0, 256),
                  "The helper threads of the actors. With 0, the number of cores decides, and "
                  "`simulate` uses no actors.")});
  const Key shards =
      map("shards", "How capacity is divided among actors.",
          {with(&Key::check,
                text("level", &Settings::shard_level,
                     "A level of the primary topology. By default, the engine chooses one."),
                note_place)});
  return {with(&Key::style, threads, kOneLine), with(&Key::style, shards, kOneLine)};
}

std::vector<Key> scheduling_keys() {
  return {topologies_key(), resources_key(),  kinds_key(),    fair_sharing_key(),
          fair_use_key(),   pods_ready_key(), profiles_key(), profile_rules_key()};
}

}  // namespace tessera::config
