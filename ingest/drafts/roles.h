// SPDX-License-Identifier: Apache-2.0
// The roles of a gang: from pod templates, or from the pods of the input.
//
// Called by the rules of kinds. A reference to a role holds until the next role is added.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "ingest/drafts/reading.h"

namespace tessera::ingest {

inline constexpr const char* kKueueLevelsPhrase = "topology annotations of Kueue under KAI's rules";

/// Where a kind keeps the two halves of a pod template.
struct TemplateParts {
  Cursor metadata, spec;
};

/// Of a v1 PodTemplateSpec. A missing spec is an error.
TemplateParts template_parts(Reading& in, const Cursor& pod_template);

/// `slice`: the slice size if only a level is given.
PodRole& add_role(Reading& in, GangShape& shape, const std::string& name, std::int64_t count,
                  const TemplateParts& parts, std::optional<std::int64_t> slice = {});

/// A role of one pod that is like `pod`.
PodRole& add_role_like(Reading& in, GangShape& shape, const std::string& name,
                       const PodObject& pod);

/// A role without a template: its pods are those of the input.
PodRole& add_given_role(GangShape& shape, const std::string& name);

/// The controller numbers the pods of the role in this label, and Kueue knows it.
void set_index(PodRole& role, std::string_view label);

/// The first pod of the role has this number. `told`: Kueue learns it from pod-index-offset.
void set_first_index(Reading& in, PodRole& role, std::int64_t first, bool told);

/// Changes what the containers of the role ask for.
void change_resources(Reading& in, PodRole& role, const std::function<void(PodResources&)>& change);

/// `replicas` times `each` pods. More than 32 bits can hold is an error at `field`.
std::int64_t pod_count(Reading& in, const Cursor& field, std::int64_t replicas, std::int64_t each);

/// `base` with `patch` on top: maps are merged, and lists whose items have names. `foreign`: `base`
/// is from another file, so its positions are dropped.
reader::Value merged(Reading& in, reader::Value base, reader::Value patch, bool foreign = false);

/// Under Kueue's rules, a group has two pod sets, one of a single pod, that
/// ask for the same topology.
void check_pod_set_groups(Reading& in, const GangShape& shape);

/// `least`, unless it is more than `count`: that is Invalid at `field`.
std::int64_t checked_minimum(const Cursor& field, std::int64_t least, std::int64_t count);

/// Pods that a group needs at least.
std::int64_t least_pods(const GroupDraft& group);

}  // namespace tessera::ingest
