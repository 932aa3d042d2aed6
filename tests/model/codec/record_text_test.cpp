// SPDX-License-Identifier: Apache-2.0
// The canonical text: reading gives back what was written, every field of every struct is in it,
// and a damaged text is refused or read without harm.
#include "model/codec/record_text.h"

#include <gtest/gtest.h>

#include <set>

#include "model/codec/record_fields.h"
#include "model/codec/text_writer.h"
#include "tests/support/random_value.h"

namespace tessera::core {
namespace {

using test::Dice;
using test::random_value;

template <class T>
void expect_round_trips(int filled) {
  constexpr std::uint64_t kSeeds = 150;
  for (std::uint64_t seed = 0; seed < kSeeds; ++seed) {
    Dice dice(seed);
    const std::string text = text_of_value(random_value<T>(dice, filled));
    std::string_view rest = text;
    T read;
    ASSERT_TRUE(read_value(rest, read)) << "seed " << seed << "\n" << text;
    ASSERT_EQ(rest, "") << "seed " << seed;
    ASSERT_EQ(text_of_value(read), text) << "seed " << seed;
  }
}

class Filled : public testing::TestWithParam<int> {};
TEST_P(Filled, ValueIsWrittenAsItWasRead) {
  expect_round_trips<WorkloadState>(GetParam());
  expect_round_trips<StoredObject>(GetParam());
}
INSTANTIATE_TEST_SUITE_P(RecordText, Filled, testing::Values(100, 80, 50),
                         testing::PrintToStringParamName());

/// Calls `visit` with a value of T as it is made, and of every struct that it is made of.
template <class T>
struct StructsOf {
  template <class Visit>
  static void each(std::set<const void*>& seen, const Visit& visit) {
    if constexpr (HasFields<T>) {
      if (!seen.insert(&kFields<T>).second) return;
      visit(T{});
      for_each_field<T>([&](const auto& field) {
        StructsOf<std::remove_cvref_t<decltype(T{}.*field.member)>>::each(seen, visit);
      });
    }
  }
};
template <class T>
struct StructsOf<const T> : StructsOf<T> {};
template <class T>
struct StructsOf<std::optional<T>> : StructsOf<T> {};
template <class T>
struct StructsOf<std::shared_ptr<T>> : StructsOf<T> {};
template <class T>
struct StructsOf<std::vector<T>> : StructsOf<T> {};

template <class T, class Visit>
void each_struct(const Visit& visit) {
  std::set<const void*> seen;
  StructsOf<T>::each(seen, visit);
}

TEST(RecordText, LeavesOutWhatIsAsAReaderMakesIt) {
  int structs = 0;
  const auto expect_empty = [&structs](const auto& made) {
    std::string text;
    {
      JsonText out(text);
      TextWriter(out).write(made);
    }
    EXPECT_EQ(text, "{}");
    ++structs;
  };
  each_struct<WorkloadState>(expect_empty);
  each_struct<StoredObject>(expect_empty);
  EXPECT_GE(structs, 25);
}

template <class Value>
void expect_every_field() {
  // A field is left out of one text if it happens to draw its default.
  Dice dice(1);
  std::string text;
  for (int i = 0; i < 8; ++i) text += text_of_value(random_value<Value>(dice, 100));
  each_struct<Value>([&text]<class T>(const T&) {
    for_each_field<T>([&](const auto& field) {
      EXPECT_NE(text.find(field.quoted_key()), std::string::npos) << field.key();
    });
  });
}

TEST(RecordText, HasEveryField) {
  expect_every_field<WorkloadState>();
  expect_every_field<StoredObject>();
}

TEST(RecordText, OfAnInputIsThis) {
  topology::NodeRecord node;
  node.name = Symbol("n\"1");
  node.labels.set(Symbol("z"), Symbol("1"));
  node.labels.set(Symbol("b"), Symbol());
  node.allocatable = {{topology::cpu_resource(), 0}};
  EXPECT_EQ(text_of_value(Input(NodeUpdate{node})),
            R"({"nodeUpdate":{"node":{"allocatable":{"cpu":0},"labels":{"b":"","z":"1"},)"
            R"("name":"n\"1"}}})");
}

TEST(RecordText, AddsNoSymbolOfWhatIsAskedOfNodes) {
  const std::string text =
      R"({"workload":{"gang":{"podSets":[{"filter":{)"
      R"("nodeSelector":[["recorded-1","recorded-2"]],"preferred":[{"term":{"expressions":[{)"
      R"("key":"recorded-3","values":["recorded-4"]}]},"weight":2}],"required":[{"fields":[{)"
      R"("key":"recorded-5","values":["recorded-6"]}]}],"tolerations":[{"key":"recorded-7",)"
      R"("value":"recorded-8"}]}}]}}})";
  const std::size_t before = Symbol::count();
  std::string_view rest = text;
  WorkloadState read;
  ASSERT_TRUE(read_value(rest, read));
  EXPECT_EQ(text_of_value(read), text);
  EXPECT_EQ(Symbol::count(), before);
}

TEST(RecordText, GoesBehindWhatTheTextHolds) {
  std::string text = "before,";
  append_decisions_text({}, text);
  EXPECT_EQ(text, R"(before,{"v":1})");
}

TEST(RecordText, OfVersion08WithThePatienceOfARepairIsRead) {
  std::string_view text = R"({"facts":{"repair":{"maxWait":5,"since":7,"stage":"Holds"}}})";
  GangOrder order;
  ASSERT_TRUE(read_value(text, order));
  EXPECT_EQ(order.facts.value().repair.stage, RepairTerms::Stage::kHolds);
}

TEST(RecordText, ThatIsCutShortIsRefused) {
  Dice dice(1);
  const std::string text = text_of_value(random_value<WorkloadState>(dice, 60));
  for (std::size_t length = 0; length < text.size(); length += 7) {
    const std::string cut = text.substr(0, length);
    std::string_view rest = cut;
    WorkloadState read;
    ASSERT_FALSE(read_value(rest, read)) << cut;
  }
}

}  // namespace
}  // namespace tessera::core
