// SPDX-License-Identifier: Apache-2.0
#include "config/view.h"

#include "config/duration.h"
#include "config/schema.h"
#include "topology/text/wording.h"

namespace tessera::config {
namespace {

class Writer {
 public:
  Writer(const Settings& settings, const ViewOptions& options)
      : settings_(settings), options_(options) {}

  std::string run() {
    line("apiVersion: tessera.dev/v1alpha1");
    line("kind: Configuration");
    const Settings built_in = built_in_settings();
    const bool threads_chosen = settings_.solver_threads != built_in.solver_threads ||
                                settings_.actor_threads != built_in.actor_threads;
    if (threads_chosen || options_.effective) {
      line("threads: {solver: " + std::to_string(settings_.solver_threads) +
               ", actors: " + std::to_string(settings_.actor_threads) + "}",
           threads_chosen);
    }
    if (!settings_.shard_level.empty() || options_.effective) {
      line("shards: {level: " + in_quotes(settings_.shard_level) + "}",
           !settings_.shard_level.empty());
    }
    if (options_.server) write(settings_.server);
    if (!settings_.topologies.empty()) line("topologies:");
    for (const topology::TopologySpec& topology : settings_.topologies) write(topology);
    if (!settings_.resources.empty() || !settings_.resources.device_classes.empty())
      write(settings_.resources);
    if (settings_.kinds != built_in.kinds || options_.effective) write(settings_.kinds);
    if (!settings_.fair_sharing.empty()) write(settings_.fair_sharing);
    if (settings_.fair_use) write(*settings_.fair_use);
    if (settings_.pods_ready) write(*settings_.pods_ready);
    const auto is_from_file = [&](const Profile& profile) {
      const Profile* same = built_in.find_profile(profile.name);
      return same == nullptr || !differences(*same, profile).empty();
    };
    const auto& all = settings_.profiles;
    line(options_.effective || std::any_of(all.begin(), all.end(), is_from_file) ? "profiles:"
                                                                                 : "profiles: []");
    for (const Profile& profile : all) {
      if (is_from_file(profile) || options_.effective) write(profile, is_from_file(profile));
    }
    if (!settings_.profile_rules.empty()) line("profileRules:");
    for (const ProfileRule& rule : settings_.profile_rules) write(rule);
    return out_;
  }

 private:
  void line(std::string text, bool from_file = false) {
    if (options_.show_source) {
      if (text.size() < kSourceColumn) text.resize(kSourceColumn, ' ');
      text += from_file ? " # " + settings_.source : " # built in";
    }
    out_ += text + "\n";
  }

  void write(const ServerSettings& server) {
    std::string last;
    for (const ServerField& field : server_fields()) {
      const std::string value = field.written(server);
      const bool chosen = value != field.written({});
      if (!chosen && !options_.effective) continue;
      std::string indent;
      std::size_t from = 0;
      for (std::size_t dot = 0; (dot = field.path.find('.', from)) != std::string::npos;) {
        if (!last.starts_with(field.path.substr(0, dot + 1)))
          line(indent + field.path.substr(from, dot - from) + ":");
        from = dot + 1;
        indent += "  ";
      }
      std::string shown = field.text ? in_quotes(value) : value;
      if (field.list != nullptr) {
        std::vector<std::string> entries;
        for (const std::string& entry : server.*field.list) entries.push_back(in_quotes(entry));
        shown = "[" + joined(entries) + "]";
      }
      if (field.conditions != nullptr) shown = "[" + value + "]";
      line(indent + field.path.substr(from) + ": " + shown, chosen);
      last = field.path;
    }
  }

  void write(const KindSettings& kinds) {
    const KindSettings built_in;
    const auto name = [](const auto& names, auto value) {
      return std::string(names[static_cast<std::size_t>(value)]);
    };
    line("kinds:");
    line("  dialect: " + (kinds.dialect ? name(kDialectNames, *kinds.dialect) : "Auto"),
         kinds.dialect.has_value());
    line("  defaultDialect: " + name(kDialectNames, kinds.default_dialect),
         kinds.default_dialect != built_in.default_dialect);
    line("  segmentMinimum: " + name(kSegmentMinimumNames, kinds.segment_minimum),
         kinds.segment_minimum != built_in.segment_minimum);
    line("  kai:");
    line("    queueLabelKey: " + in_quotes(kinds.queue_label),
         kinds.queue_label != built_in.queue_label);
    line("    nodePoolLabelKey: " + in_quotes(kinds.node_pool_label),
         kinds.node_pool_label != built_in.node_pool_label);
    line(kinds.gang_knative ? "    gangKnative: true" : "    gangKnative: false",
         !kinds.gang_knative);
    if (kinds.replaces_kai)
      line(*kinds.replaces_kai ? "    replaced: true" : "    replaced: false", true);
    if (!kinds.defaults.empty()) line("    defaultsPerType:");
    for (const KindDefaults& each : kinds.defaults) {
      line("    - {typeName: " + in_quotes(each.kind) + ", group: " + in_quotes(each.group) +
               ", priorityName: " + in_quotes(each.priority_class) +
               ", preemptibility: " + in_quotes(each.preemptibility) + "}",
           true);
    }
  }

  static std::string in_quotes(const std::string& text) {
    const bool plain = !text.empty() &&
                       text.find_first_not_of(
                           "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-./_") ==
                           std::string::npos &&
                       text.find_first_not_of("0123456789.-") != std::string::npos;
    if (plain) return text;
    std::string out = "'";
    for (char c : text) out += c == '\'' ? std::string("''") : std::string(1, c);
    return out + "'";
  }

  void write(const topology::TopologySpec& topology) {
    line("- name: " + in_quotes(topology.name), true);
    line("  levels:", true);
    for (const topology::TopologyLevel& level : topology.levels) {
      std::string text = "  - {label: " + in_quotes(level.label.str());
      if (!level.alias.empty()) text += ", alias: " + in_quotes(level.alias);
      if (!level.display.empty()) text += ", display: " + in_quotes(level.display);
      if (level.spares > 0) {
        const bool hold = level.spare_policy == topology::SparePolicy::kHold;
        text += ", spares: " + std::to_string(level.spares) +
                ", sparePolicy: " + (hold ? "Hold" : "Soft");
      }
      line(text + "}", true);
    }
    const bool open = topology.unlabelled == topology::UnlabelledNodes::kUnconstrainedOnly;
    line(std::string("  unlabelledNodes: ") + (open ? "UnconstrainedOnly" : "Exclude"), true);
  }

  void write(const ResourceRules& rules) {
    line("resources:", true);
    if (!rules.device_classes.empty()) line("  deviceClassMappings:", true);
    for (const DeviceClassMapping& mapping : rules.device_classes) {
      line("  - name: " + in_quotes(mapping.name), true);
      line("    deviceClassNames:", true);
      for (const std::string& name : mapping.classes) line("    - " + in_quotes(name), true);
    }
    if (!rules.excluded_prefixes.empty()) line("  excludeResourcePrefixes:", true);
    for (const std::string& prefix : rules.excluded_prefixes)
      line("  - " + in_quotes(prefix), true);
    if (!rules.transformations.empty()) line("  transformations:", true);
    for (const ResourceTransformation& rule : rules.transformations) {
      line("  - input: " + in_quotes(rule.input), true);
      line(std::string("    strategy: ") + (rule.replaces ? "Replace" : "Retain"), true);
      if (!rule.multiply_by.empty()) line("    multiplyBy: " + in_quotes(rule.multiply_by), true);
      if (!rule.outputs.empty()) line("    outputs:", true);
      for (const auto& [resource, factor] : rule.outputs) {
        line("      " + in_quotes(resource) + ": " + in_quotes(factor.canonical()), true);
      }
    }
  }

  void write(const std::vector<FairStrategy>& strategies) {
    line("fairSharing:", true);
    line("  preemptionStrategies:", true);
    for (const FairStrategy each : strategies)
      line(each == FairStrategy::kFinalShare ? "  - LessThanOrEqualToFinalShare"
                                             : "  - LessThanInitialShare",
           true);
  }

  void write(const FairUse& rule) {
    line("admissionFairSharing:", true);
    line("  usageHalfLifeTime: " + duration_text(rule.half_life), true);
    line("  usageSamplingInterval: " + duration_text(rule.look_ahead), true);
    line(rule.across_queues ? "  acrossQueues: true" : "  acrossQueues: false", true);
    line("  resourceWeights:", true);
    for (const auto& [resource, weight] : rule.resource_weights) {
      std::string fraction =
          "." + std::to_string(core::kUseUnit + weight % core::kUseUnit).substr(1);
      fraction.erase(fraction.find_last_not_of(".0") + 1);
      line("    " + in_quotes(resource) + ": " + std::to_string(weight / core::kUseUnit) + fraction,
           true);
    }
  }

  void write(const PodsReady& rule) {
    line("waitForPodsReady:", true);
    line("  timeout: " + duration_text(rule.timeout), true);
    if (rule.recovery_timeout > 0)
      line("  recoveryTimeout: " + duration_text(rule.recovery_timeout), true);
    if (rule.block_admission) line("  blockAdmission: true", true);
    line("  requeuingStrategy:", true);
    line(std::string("    timestamp: ") + (rule.orders_by_eviction ? "Eviction" : "Creation"),
         true);
    line("    backoffLimitCount: " + (rule.backoff_limit_count
                                          ? std::to_string(*rule.backoff_limit_count)
                                          : std::string("null")),
         true);
    line("    backoffBaseSeconds: " + std::to_string(rule.backoff_base_seconds), true);
    line("    backoffMaxSeconds: " + std::to_string(rule.backoff_max_seconds), true);
  }

  const Profile* nearest_to(const Profile& profile) const {
    const auto distance = [&](const Profile& other) {
      return std::pair(&other == &profile, differences(other, profile).size());
    };
    return &*std::min_element(
        settings_.profiles.begin(), settings_.profiles.end(),
        [&](const Profile& a, const Profile& b) { return distance(a) < distance(b); });
  }

  void write(const Profile& profile, bool from_file) {
    line("- name: " + in_quotes(profile.name), from_file);
    const Profile* base = profile.name == options_.derived ? nearest_to(profile) : nullptr;
    if (base != nullptr) line("  extends: " + in_quotes(base->name), from_file);
    std::string parent;
    for (const ProfileField& field : profile_fields()) {
      if (!options_.idle_keys && field.why_without_effect(profile) != nullptr) continue;
      if (base != nullptr && field.get(*base) == field.get(profile)) continue;
      const std::size_t dot = field.path.find('.');
      const std::string above = dot == std::string::npos ? "" : field.path.substr(0, dot);
      if (!above.empty() && above != parent) line("  " + above + ":", from_file);
      parent = above;
      const std::string name = dot == std::string::npos ? field.path : field.path.substr(dot + 1);
      line((above.empty() ? "  " : "    ") + name + ": " + field.written(profile), from_file);
    }
  }

  void write(const ProfileRule& rule) {
    std::string text = "- {";
    if (!rule.queue.empty()) text += "queue: " + in_quotes(rule.queue) + ", ";
    if (!rule.kind.empty()) text += "kind: " + in_quotes(rule.kind) + ", ";
    line(text + "profile: " + in_quotes(rule.profile) + "}", true);
  }

  static constexpr std::size_t kSourceColumn = 48;
  const Settings& settings_;
  const ViewOptions& options_;
  std::string out_;
};

}  // namespace

std::string view(const Settings& settings, const ViewOptions& options) {
  return Writer(settings, options).run();
}

}  // namespace tessera::config
