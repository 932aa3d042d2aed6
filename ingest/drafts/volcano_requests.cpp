// SPDX-License-Identifier: Apache-2.0
#include "ingest/drafts/volcano_requests.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "ingest/fields/field_text.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

/// Volcano reads the first two on pods, and KubeRay the first and the last on its objects.
constexpr std::string_view kTierModeKey = "volcano.sh/network-topology-mode",
                           kTierKey = "volcano.sh/network-topology-highest-tier",
                           kTierAllowedKey = "volcano.sh/network-topology-highest-tier-allowed";

const topology::TopologySpec* hyper_nodes(const Reading& in) {
  const auto& all = in.context.inventory.topologies;
  const auto found = std::find_if(all.begin(), all.end(),
                                  [](const auto& each) { return each.name == kHyperNodeTopology; });
  return found == all.end() ? nullptr : &*found;
}

/// False if the input has topologies, but none in which a tier is a level above the host.
bool knows_tiers(const Reading& in) {
  const auto& all = in.context.inventory.topologies;
  return all.empty() || hyper_nodes(in) != nullptr ||
         (all.size() == 1 && all[0].levels.size() > (all[0].host_level() ? 1U : 0U));
}

struct TierRequest {
  Cursor field;  // that says the tier, else the mode
  std::int64_t tier = 1;
  bool soft = false;

  bool asks_like(const TierRequest& other) const {
    return tier == other.tier && soft == other.soft;
  }
};

/// `find(key)`: a label or an annotation.
template <class Find>
std::optional<TierRequest> tier_request(const Find& find) {
  const Cursor mode = find(kTierModeKey), allowed = find(kTierAllowedKey),
               tier = allowed ? allowed : find(kTierKey);
  if (!mode && !tier) return std::nullopt;
  const std::string word = lower_case(mode.scalar());
  if (mode && word != "hard" && word != "soft")
    mode.warn(ingest::in_quotes(mode.scalar()) + " is neither hard nor soft: it counts as hard");
  return TierRequest{tier ? tier : mode, tier.number(1).value_or(1), word == "soft"};
}

std::optional<TierRequest> request_of_object(Reading& in) {
  return tier_request([&](std::string_view key) {
    const auto label = in.header->labels.find(key);
    if (label == in.header->labels.end()) return in.annotation(key);
    Cursor field = in.at(in.root.value["metadata"]["labels"][key],
                         member(in.root["metadata.labels"].path, key));
    field.inherited = label->second;
    return field;
  });
}

void name_tier_request(Reading& in, const TierRequest& request, const char* why) {
  in.not_honoured.push_back(request.field.path + " (" + why + ")");
}

/// Null if it is not honoured.
SharedTopology levels_of_tier(Reading& in, const TierRequest& request) {
  if (!knows_tiers(in)) {
    name_tier_request(in, request, "the input has no HyperNodes");
    return nullptr;
  }
  const std::string label = tier_level(in, request.tier);
  Cursor level = request.field;
  level.inherited = label;
  return tier_constraint(in, level, request.soft);
}

void add_tier_of_gang(Reading& in, const TierRequest& request, GangShape& shape) {
  SharedTopology levels = levels_of_tier(in, request);
  if (!shape.root.topology) {
    shape.root.topology = std::move(levels);
  } else if (levels && levels->asked != shape.root.topology->asked) {
    name_tier_request(in, request, "the gang has another level");
  }
}

/// Volcano makes a group of the pods of each controller, such as each child job of a JobSet. Roles
/// of one gang that all ask alike share a domain.
void add_tiers_of_roles(Reading& in, GangShape& shape) {
  std::vector<std::optional<TierRequest>> requests;
  bool alike = true;
  for (const PodRole& role : shape.roles) {
    const Cursor metadata = in.at(role.metadata, role.metadata_path);
    auto request = tier_request([&](std::string_view key) { return metadata.annotation(key); });
    if (request && role.kueue.index && role.kueue.index->sub_count > 1) {
      name_tier_request(in, *request, "the role has several jobs");
      request.reset();
    }
    alike = alike && request && (requests.empty() || request->asks_like(*requests[0]));
    requests.push_back(std::move(request));
  }
  if (alike) return add_tier_of_gang(in, *requests[0], shape);
  for (std::size_t r = 0; r < requests.size(); ++r) {
    const std::optional<TierRequest>& request = requests[r];
    if (SharedTopology levels = request ? levels_of_tier(in, *request) : nullptr) {
      constrain_roles(
          shape, [r](std::size_t role) { return role == r; }, shape.roles[r].pods.name,
          std::move(levels));
    }
  }
}

}  // namespace

std::string tier_label(std::int64_t tier) {
  return "topology.volcano.sh/tier-" + std::to_string(tier);
}

std::string tier_level(const Reading& in, std::int64_t tier) {
  const auto& all = in.context.inventory.topologies;
  const topology::TopologySpec* tiers = hyper_nodes(in);
  for (std::int64_t t = std::min<std::int64_t>(tier, 16); tiers != nullptr && t >= 0; --t) {
    if (tiers->find_level(tier_label(t))) return tier_label(t);
  }
  if (tiers != nullptr || all.size() != 1) return tier_label(tier);
  const std::int64_t last = std::ssize(all[0].levels) - 1;
  return all[0]
      .levels[static_cast<std::size_t>(
          std::clamp<std::int64_t>(last - tier + (all[0].host_level() ? 0 : 1), 0, last))]
      .label.str();
}

SharedTopology tier_constraint(Reading& in, const Cursor& level, bool soft) {
  const Cursor none = in.at({}, {});
  Cursor name = none;
  if (hyper_nodes(in) != nullptr) name.inherited = kHyperNodeTopology;
  return constraint_of(in, name, soft ? none : level, soft ? level : none);
}

bool asks_for_tier(reader::Value metadata) {
  for (reader::Value each = metadata["annotations"].first(); each; each = each.next()) {
    if (each.key() == kTierModeKey || each.key() == kTierKey || each.key() == kTierAllowedKey)
      return true;
  }
  return false;
}

void add_volcano_requests(Reading& in, GangShape& shape, std::int64_t least_pods) {
  // Volcano copies these keys to the PodGroups that it makes, whose fields then say the same.
  if (in.kind != nullptr && in.kind->owns == Owns::kMembers) return;
  const auto any_role = [&](const auto& test) {
    return std::any_of(shape.roles.begin(), shape.roles.end(), test);
  };
  const std::string_view least = in.header->annotation(kVolcanoMinMember);
  if (least.empty() ? any_role([](const PodRole& role) {
        return static_cast<bool>(role.metadata["annotations"][kVolcanoMinMember]);
      })
                    : topology::parse_integer(least) != least_pods)
    in.not_honoured.push_back("annotation " + std::string(kVolcanoMinMember));
  const bool alone = shape.roles.size() == 1 && shape.roles[0].pods.count == 1;
  if (alone) return;
  if (const auto request = request_of_object(in)) add_tier_of_gang(in, *request, shape);
  if (any_role([](const PodRole& role) { return asks_for_tier(role.metadata); }))
    add_tiers_of_roles(in, shape);
}

}  // namespace tessera::ingest
