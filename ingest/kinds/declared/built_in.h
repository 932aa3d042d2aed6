// SPDX-License-Identifier: Apache-2.0
// The ResourceInterface documents that Tessera ships, and the owners that they speak for.
//
// Their kinds have operators that make LeaderWorkerSets, PodCliqueSets or Deployments. A document
// stands in for these until the input has one of them, or one of their pods: so nothing is counted
// twice. A document of the input for the same kind and version wins.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <tuple>

#include "ingest/drafts/owner_forest.h"
#include "ingest/kinds/declared/declared_fields.h"

namespace tessera::ingest {

struct BuiltInKind {
  std::string_view group, kind;
  std::string_view name_label;  // on all that the operator makes: the name of the owner
  std::string_view document;
};
std::span<const BuiltInKind> built_in_kinds();
DeclaredFields built_in_fields();

class BuiltInInterfaces {
 public:
  /// Both outlive it.
  BuiltInInterfaces(const ReadContext& context, const OwnerForest& owners)
      : context_(context), owners_(owners) {}

  /// Null: none speaks for this object.
  const ResourceInterface* of(OwnerForest::Node node);

 private:
  using Owner = std::tuple<std::string_view, std::string_view, std::string_view>;

  bool is_named_by_label(const ObjectHeader& owner);

  const ReadContext& context_;
  const OwnerForest& owners_;
  std::optional<std::set<Owner>> named_;  // kind, namespace and name; made when first needed
};

}  // namespace tessera::ingest
