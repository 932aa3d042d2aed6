// SPDX-License-Identifier: Apache-2.0
#include "ingest/groups/dialects.h"

#include "ingest/annotations/annotation_keys.h"
#include "ingest/drafts/tree_annotations.h"

namespace tessera::ingest {
namespace {

struct DialectMarks {
  static constexpr unsigned kAnnotation = 2, kLabel = 1;
  std::string_view queue_label;
  unsigned kueue = 0, kai = 0;

  void add(std::string_view key, unsigned weight) {
    if (key.starts_with("kueue.x-k8s.io/") && key != annotation::kSafeToForce) kueue |= weight;
    if (key.starts_with("kai.scheduler/") || key == "runai/queue" || key == queue_label ||
        is_tree_annotation(key))
      kai |= weight;
  }

  /// Of every template in a spec.
  void add_below(reader::Value value) {
    for (reader::Value v = value.first(); v; v = v.next()) {
      const std::string_view key = v.key();
      if (key == "annotations" || key == "labels") {
        for (reader::Value each = v.first(); each; each = each.next())
          add(each.key(), key == "labels" ? kLabel : kAnnotation);
      } else if (key == "schedulerName" && v.text() == "kai-scheduler") {
        kai |= kLabel;
      } else if (key != "containers") {
        add_below(v);
      }
    }
  }
};

DialectMarks marks_of(const OwnerForest& owners, OwnerForest::Node root,
                      const config::KindSettings& settings) {
  DialectMarks marks{settings.queue_label};
  for (const OwnerForest::Node node : owners.below(root)) {
    for (const auto& each : owners.header(node).annotations)
      marks.add(each.first, DialectMarks::kAnnotation);
    for (const auto& each : owners.header(node).labels) marks.add(each.first, DialectMarks::kLabel);
    if (const JobObject* job = owners.job(node)) {
      marks.add_below(job->root()["spec"]);
    } else if (owners.pod(node).of_kai) {
      marks.kai |= DialectMarks::kLabel;
    }
  }
  return marks;
}

}  // namespace

bool is_meant_for_kai(const OwnerForest& owners, OwnerForest::Node root,
                      const config::KindSettings& settings) {
  return settings.replaces_kai == true && marks_of(owners, root, settings).kai != 0;
}

Dialect dialect_of(const OwnerForest& owners, OwnerForest::Node root,
                   const config::KindSettings& settings) {
  if (settings.dialect) return *settings.dialect;
  const DialectMarks marks = marks_of(owners, root, settings);
  if (marks.kueue == 0 && marks.kai == 0) return settings.default_dialect;
  return marks.kai > marks.kueue ? Dialect::kKai : Dialect::kKueue;
}

}  // namespace tessera::ingest
