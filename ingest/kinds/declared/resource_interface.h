// SPDX-License-Identifier: Apache-2.0
// Start here: ResourceInterface, a document that teaches Tessera a kind
// (docs/guide/custom-kinds.md).
//
// It is compiled once, when it is read, and is immutable afterwards. A document with a fault is
// left out; the error names its first fault. declared_gangs.h applies a document to an owner.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/kinds/declared/declared_fields.h"
#include "ingest/kinds/declared/path.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// One field: its paths, then its literal. The first that gives a value wins.
struct PathList {
  std::vector<Path> paths;
  std::string_view key;  // of the field
  std::uint32_t line = 0;

  bool empty() const { return paths.empty(); }
};

struct ClassifierRule {
  struct Expression {
    enum class Takes : std::uint8_t { kNothing, kValue, kValues };
    std::string key;
    Takes takes = Takes::kValue;
    bool negated = false;
    std::vector<std::string> values = {};
    PathList path = {};
  };
  std::vector<Expression> expressions;
  std::string index_label;  // empty: no range
  PathList from, to;
};

/// A test of a field of the owner.
struct ConditionRule {
  PathList path;
  std::vector<std::string> values;  // empty: it holds for every value
  bool negated = false;
};

/// A resource that a kind keeps outside its pod templates.
struct RequestRule {
  PathList each, resource, amount;
};

struct LevelRule {
  PathList topology, required, preferred;
};

struct SegmentRule {
  PathList size;  // empty: no segments
  std::string index_label;
  std::int64_t index_offset = 0;
  LevelRule levels;
};

struct ComputeDomainRule {
  PathList name;  // the parts of its template
  std::vector<ConditionRule> when;
};

/// An entry of podGroups or of subgroups.
struct GroupRule {
  PathList each, repeat, skip_if;
  std::vector<ConditionRule> when, not_honoured;
  PathList name;  // the parts of its template
  ClassifierRule classifier;
  LevelRule levels;
  PathList exclusive;
  std::vector<ComputeDomainRule> compute_domains;
  PathList minimum;  // pods of a leaf, else children
  std::vector<GroupRule> subgroups;

  // Of a leaf.
  PathList replicas, multiplier, pod_template, pod_metadata;
  std::int64_t without = 0;  // pods of `replicas` that are in other leaves
  std::vector<RequestRule> requests;
  bool skip_zero = false;
  SegmentRule segments;

  // Of an entry of podGroups.
  PathList group_by;  // each path gives one key
  PathList queue, priority_class, preemptibility;
};

struct ResourceInterface {
  enum class Mode : std::uint8_t { kEnforce, kFallback, kDefault, kDisabled };
  enum class Unclassified : std::uint8_t { kHold, kHandoff, kDefault };

  std::string name, group, version, kind;
  Where where;
  std::int64_t priority = 0;
  Mode mode = Mode::kEnforce;
  Unclassified unclassified = Unclassified::kHold;
  bool first_match = false;
  bool reads_pod_text = false;  // more of a pod than its ObjectHeader has
  std::vector<GroupRule> groups;
  DeclaredFields fields;

  bool takes(std::string_view its_version) const {
    return version == "*" || version == its_version;
  }
};

void read_resource_interface(ReadContext& context, const ObjectHeader& header, reader::Value root);

}  // namespace tessera::ingest
