// SPDX-License-Identifier: Apache-2.0
// TreeSearch: finds a domain for every group of a gang tree and a host for every pod that the
// minimum needs; a refusal is a proof that there is no way.
//
// Makes one choice of the agenda after the other, and goes back to earlier choices when a later one
// fails. Equal groups and domains that look alike are tried once. The choices stand on a stack of
// its own, so their number is bounded by steps alone. One thread; a copy may go on on another.
//
// A hasty pass comes first. It passes over domains that are hard to decide, so it may find a
// placement but no proof.
//
// `patience`: steps that the search may spend without getting further than it has been. It answers
// kBounded after them, or when its steps are over.
//
// Domains look alike if they have the same 64-bit hash. Failed packings are remembered.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "solver/trees/agenda.h"
#include "solver/trees/candidates.h"

namespace tessera::solver {

class TreeSearch {
 public:
  /// The problem outlives the search and its copies.
  TreeSearch(const TreeProblem& problem, Steps steps);

  const TreeShapes& shapes() const { return *shapes_; }
  TreeState& state() { return state_; }
  Steps& steps() { return steps_; }
  /// By what runs, or by what place() has placed.
  bool met(std::uint32_t group) const { return shapes()[group].met || agenda_.opened(group); }
  /// False if the group must wait until the slice before it is whole.
  bool has_its_turn(std::uint32_t group) const;
  Candidates& candidates(std::uint32_t group) {
    return lists_[lists_.list_of(group, state_, steps_)];
  }

  /// Places what the minimum of `group` lacks. The groups above have their domains. After kRefused
  /// all is as before. After kBounded the caller goes on with abandon() or back_to_branch().
  TreeVerdict place(std::uint32_t group, std::int64_t patience);
  void abandon();

  /// A domain that the group of the branch may get.
  struct Way {
    std::size_t position = 0;  // in the order of the group
    Scope domain;
    bool fresh = false;  // a domain of the same parent that looks alike would do the same
  };
  /// Goes back to the earliest group with several domains left to try: the branch. Returns these in
  /// order; none: there is no such group.
  std::vector<Way> back_to_branch();
  /// Searches below one way of the branch. Unless it places the gang, it comes back to the branch.
  TreeVerdict follow(const Way& way, std::int64_t patience, bool hasty);
  /// Every way of the branch is refused: goes on with the choices before it.
  TreeVerdict leave_branch(std::int64_t patience);

 private:
  /// The order in which a group tries its domains: `first`, then its list from `offset` round.
  struct Order {
    std::shared_ptr<const std::vector<RankedDomain>> first;  // by domain; null: none
    std::size_t offset = 0;
  };
  static constexpr std::size_t kNoFrame = SIZE_MAX;
  /// A choice that is being made.
  struct Frame {
    Choice choice;
    TreeState::Mark state = 0;
    Agenda::Mark agenda = 0;
    std::size_t next = 0, end = 0;  // the alternatives that are left
    // Of a choice of a domain:
    Order order = {};
    std::size_t equal = kNoFrame;  // the frame of the equal group before
    std::size_t resume = 0;        // of its list, before
    std::optional<RankedDomain> tried = {};
    std::int64_t tried_at = 0;  // steps
    /// Looks of the fresh domains that failed, by parent and load.
    std::map<std::pair<std::uint32_t, std::int64_t>, std::set<std::uint64_t>> failed = {};
  };

  /// How far the search has come since it last passed over a domain.
  struct Progress {
    std::size_t frames = 0, untouched = 0;  // the most; how many of them have not changed since
    std::uint32_t group = 0;                // of the last of these frames
    std::int64_t at = 0;                    // steps
  };

  TreeVerdict run(std::size_t floor, std::int64_t patience, bool failed);
  void push_frame();
  void pop_frame();
  void go_back(std::size_t frames);
  TreeVerdict try_next(Frame& frame);
  bool need(std::uint32_t group);
  bool open(std::uint32_t group);
  bool try_child(const Choice& choice, bool take);
  void begin_pods(Frame& frame);
  TreeVerdict try_pods(const Frame& frame, std::size_t alternative);

  void leave_if_stuck(std::size_t floor, Progress& progress);
  void begin_domain(Frame& frame);
  std::optional<RankedDomain> candidate_at(const Frame& frame, std::size_t position);
  bool is_fresh(Scope domain) const;
  bool looks_like_failed(Frame& frame, const RankedDomain& candidate);
  TreeVerdict try_domain(Frame& frame, std::size_t position);

  const TreeProblem* problem_;
  std::shared_ptr<const TreeShapes> shapes_;
  Steps steps_;
  TreeState state_;
  CandidateLists lists_;
  Agenda agenda_;
  std::vector<Frame> frames_;
  std::pair<TreeState::Mark, Agenda::Mark> start_;  // of place()
  std::int64_t patience_ = 0;
  std::vector<std::size_t> latest_;  // by kind: the last frame that chooses such a group's domain
  std::vector<std::size_t> resume_;  // by list: where the last group with that list found room
};

}  // namespace tessera::solver
