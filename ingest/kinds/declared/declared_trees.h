// SPDX-License-Identifier: Apache-2.0
// The trees that a document gives for one owner, before any pod is looked at.
//
// Each leaf of the document becomes a role. Throws DeclaredFault.
#pragma once

#include <string>
#include <vector>

#include "ingest/kinds/declared/classifier.h"

namespace tessera::ingest {

struct DeclaredTree {
  DeclaredGang gang;
  SharedShape shape;
  std::string priority_class;
  PathList group_by;  // with variables replaced by their values
};

struct DeclaredTrees {
  struct Leaf {
    std::size_t tree = 0;
    const GroupDraft* group = nullptr;  // the leaf, or the group of its segments
  };
  std::vector<DeclaredTree> trees;
  std::vector<Leaf> leaves;             // in the order of the document
  std::vector<Classifier> classifiers;  // of each leaf
};

DeclaredTrees declared_trees(Scope& scope);

}  // namespace tessera::ingest
