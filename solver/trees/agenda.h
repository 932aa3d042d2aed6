// SPDX-License-Identifier: Apache-2.0
// Agenda: the choices that the search of a gang tree has still to make, the most urgent first, and
// what it has settled about groups. Every change can be undone.
//
// A group that has its domain is finished before anything outside it, so a domain that is too small
// fails at once. Among the rest the most constrained comes first. Belongs to one search.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <tuple>
#include <vector>

namespace tessera::solver {

struct Choice {
  enum class Of : std::uint8_t {
    kDomain,  // for group `number`, from list `at`
    kChild,   // group `number` takes its open child `at`, or leaves it out; it needs `lacking` more
    kHosts,   // for the pods that leaf `number` must have
    kPods,    // more pods for the minimum of group `number`, from group `at` and leaf `leaf` on
  };
  int depth = 0;  // GroupShape::depth of the group inside whose domain it is made
  Of of = Of::kDomain;
  std::uint32_t number = 0;
  std::array<std::int64_t, 3> freedom = {};  // the least goes first
  std::uint32_t at = 0, leaf = 0;
  std::int64_t lacking = 0;

  friend bool operator<(const Choice& a, const Choice& b) {
    return std::tie(b.depth, a.of, a.freedom, a.number) <
           std::tie(a.depth, b.of, b.freedom, b.number);
  }
};

class Agenda {
 public:
  explicit Agenda(std::size_t groups) : opened_(groups), left_out_(groups) {}

  bool empty() const { return choices_.empty(); }
  void push(const Choice& choice) {
    choices_.insert(choice);
    log_.push_back({Change::kPushed, choice});
  }
  Choice pop() {
    log_.push_back({Change::kPopped, *choices_.begin()});
    choices_.erase(choices_.begin());
    return log_.back().choice;
  }

  /// The group is to be met, and the choices for its parts were pushed.
  bool opened(std::uint32_t group) const { return opened_[group]; }
  void open(std::uint32_t group) { set(Change::kOpened, opened_, group); }
  /// No placement has one more group of this GroupShape::kind.
  bool left_out(std::uint32_t kind) const { return left_out_[kind]; }
  void leave_out(std::uint32_t kind) { set(Change::kLeftOut, left_out_, kind); }

  using Mark = std::size_t;
  Mark mark() const { return log_.size(); }
  void undo(Mark mark) {
    for (; log_.size() > mark; log_.pop_back()) {
      const auto& [change, choice] = log_.back();
      if (change == Change::kPushed) choices_.erase(choice);
      if (change == Change::kPopped) choices_.insert(choice);
      if (change == Change::kOpened) opened_[choice.number] = false;
      if (change == Change::kLeftOut) left_out_[choice.number] = false;
    }
  }

 private:
  enum class Change : std::uint8_t { kPushed, kPopped, kOpened, kLeftOut };
  struct Entry {
    Change change;
    Choice choice;
  };

  void set(Change change, std::vector<bool>& flags, std::uint32_t number) {
    if (!flags[number]) log_.push_back({change, {.number = number}});
    flags[number] = true;
  }

  std::set<Choice> choices_;
  std::vector<bool> opened_, left_out_;
  std::vector<Entry> log_;
};

}  // namespace tessera::solver
