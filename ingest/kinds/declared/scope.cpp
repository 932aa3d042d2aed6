// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/declared/scope.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "ingest/drafts/roles.h"
#include "ingest/fields/field_errors.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

// A step is a look at one entry or byte. Together they take a fraction of a second.
constexpr std::size_t kMostSteps = 30'000'000, kStepsOfPod = 10'000, kStepsOfItem = 100;

bool says_nothing(const Datum& datum) { return !datum.is_container() && datum.text.empty(); }

}  // namespace

Scope::Scope(Reading& reading, const ResourceInterface& of)
    : in(reading),
      document(of),
      object_(reading.root.value),
      steps_left_(kMostSteps + kStepsOfPod * reading.pods.size()) {
  const OwnerForest& owners = in.input.owners;
  if (owners.job(in.node) == nullptr)
    object_ = text_of(owners.pod(in.node), in.input.store.texts.emplace_back());
  if (in.header == &owners.header(in.node)) return;
  reader::Document& inherited = in.input.store.texts.emplace_back();
  write_header(*in.header, inherited);
  object_ = merged(in, inherited.root(), object_);
}

reader::Value Scope::text_of(const PodObject& pod, reader::Document& room) const {
  if (!document.reads_pod_text) {
    write_header(pod.header, room);
    return room.root();
  }
  if (!pod.text)
    refuse({}, {}, "DocumentTooLate",
           "Forbidden: the document reads whole pods, and comes behind too many of them: give it "
           "first, with --interface");
  return pod.text->root();
}

void Scope::set_pod(const PodObject& pod) { pod_ = text_of(pod, pod_header_); }

Datum Scope::start(const Path& path) {
  if (path.root == Path::Root::kLiteral) return Datum(path.text);
  if (path.root == Path::Root::kVariable) {
    const Item& bound = *items_[static_cast<std::size_t>(path.number / 2)];
    return path.number % 2 == 0 ? Datum(bound.key) : bound.datum;
  }
  if (path.root != Path::Root::kOwner) return Datum(path.root == Path::Root::kPod ? pod_ : object_);
  const OwnerForest& owners = in.input.owners;
  std::vector<OwnerForest::Node> chain;
  for (auto node = in.node; node != OwnerForest::kNone; node = owners.trees().parent(node))
    chain.push_back(node);
  const std::int64_t up = path.number < 0 ? path.number + std::ssize(chain) : path.number;
  if (up <= 0 || up >= std::ssize(chain)) return up == 0 ? Datum(object_) : Datum();
  const OwnerForest::Node node = chain[static_cast<std::size_t>(up)];
  return Datum(owners.job(node) != nullptr
                   ? owners.job(node)->root()
                   : text_of(owners.pod(node), in.input.store.texts.emplace_back()));
}

Datum Scope::follow(const PathList& list, const Path& path, const Path::Step& step,
                    const Datum& from) {
  spend(list, 1 + from.value.size());
  if (from.is_null()) return {};
  const bool by_key = step.kind == Path::Step::Kind::kMember;
  if (from.type != (by_key ? reader::Type::kMap : reader::Type::kSequence)) {
    refuse(list, {from, &path}, "TypeMismatch",
           "Invalid value: " + from.shown() + ": " + field(&path, step.offset) + " must be " +
               (by_key ? "an object" : "a list"));
  }
  if (by_key) return Datum(from.value[step.key]);
  std::int64_t left = step.index < 0 ? step.index + from.value.size() : step.index;
  reader::Value entry = left < 0 ? reader::Value() : from.value.first();
  for (; entry && left > 0; --left) entry = entry.next();
  return Datum(entry);
}

Scope::Found Scope::value(const PathList& list, const Path& path) {
  Datum at = start(path);
  for (const Path::Step& step : path.steps) at = follow(list, path, step, at);
  spend(list, 1 + at.text.size());
  return {at, &path};
}

Scope::Found Scope::first(const PathList& list) {
  for (const Path& path : list.paths) {
    if (const Found found = value(list, path); !says_nothing(found.datum)) return found;
  }
  return {};
}

std::string Scope::text(const PathList& list, const Found& found) {
  std::optional<std::string> read = found.datum.as_text();
  if (!read)
    refuse(list, found, "TypeMismatch",
           "Invalid value: " + found.datum.shown() + ": must be text or a whole number");
  if (!read->empty()) note(list, found, *read);
  return *std::move(read);
}

std::string Scope::text(const PathList& list) {
  const Found found = first(list);
  return found.path == nullptr ? "" : text(list, found);
}

std::optional<std::int64_t> Scope::count(const PathList& list, bool skip_zero) {
  std::optional<std::int64_t> number;
  Found taken;
  for (const Path& path : list.paths) {
    const Found found = value(list, path);
    if (says_nothing(found.datum)) continue;
    number = (taken = found).datum.as_count();
    if (!number) {
      refuse(list, found, found.datum.is_container() ? "TypeMismatch" : "NotAnInteger",
             "Invalid value: " + found.datum.shown() + ": must be " + kWholeNumber);
    }
    if (number != 0 || !skip_zero) break;
  }
  if (number) note(list, taken, taken.datum.text);
  return number;
}

void Scope::walk(const PathList& each, const Item& from, std::vector<Item>& out) {
  if (!from.datum.is_null() && !from.datum.is_container())
    refuse(each, {from.datum, each.paths.data()}, "TypeMismatch",
           "Invalid value: " + from.datum.shown() + ": must be a list or an object");
  const bool keyed = from.datum.type == reader::Type::kMap;
  const std::size_t begin = out.size();
  if (begin == 0) out.reserve(from.datum.value.size());
  for (reader::Value v = from.datum.value.first(); v; v = v.next()) {
    spend(each, kStepsOfItem + from.field.size() + v.key().size());
    out.push_back({Datum(v),
                   keyed ? member(from.field, v.key()) : item(from.field, out.size() - begin),
                   keyed ? std::string(v.key()) : std::to_string(out.size())});
  }
  if (keyed)
    std::sort(out.begin() + static_cast<std::ptrdiff_t>(begin), out.end(),
              [](const Item& a, const Item& b) { return a.key < b.key; });
}

void Scope::for_each(const PathList& each, const std::function<void(std::size_t)>& body) {
  spend(each, kStepsOfItem);
  if (each.empty()) return body(1);
  const Path& path = each.paths[0];
  std::vector<Item> items{{start(path), field(&path, path.steps[0].offset), ""}};
  for (std::size_t s = 0; s < path.steps.size(); ++s) {
    const Path::Step& step = path.steps[s];
    if (step.kind == Path::Step::Kind::kEach) {
      for (const Item& from : std::exchange(items, {})) walk(each, from, items);
      continue;
    }
    const std::size_t end = s + 1 < path.steps.size() ? path.steps[s + 1].offset : path.text.size();
    for (Item& at : items) {
      spend(each, end - step.offset);
      at.datum = follow(each, path, step, at.datum);
      at.field.append(path.text, step.offset, end - step.offset);
      if (at.field[0] == '.') at.field.erase(0, 1);
    }
  }
  for (const Item& next : items) {
    if (next.datum.is_null()) {
      in.at(next.datum.value, next.field).warn(with_code("NullItem", "is null: foreach skips it"));
      continue;
    }
    items_.push_back(&next);
    body(static_cast<std::size_t>(&items.back() - &next) + 1);
    items_.pop_back();
  }
}

void Scope::repeat(const PathList& times, const std::function<void()>& body) {
  if (times.empty()) return body();
  const std::int64_t all = count(times).value_or(1);
  const std::string outer = item_field();
  for (std::int64_t i = 0; i < all; ++i) {
    spend(times, kStepsOfItem);
    const std::string number = std::to_string(i);
    const Item index{Datum(std::string_view(number)), outer, number};
    items_.push_back(&index);
    body();
    items_.pop_back();
  }
}

std::optional<Scope::Found> Scope::test(const ConditionRule& condition) {
  const Found found = first(condition.path);
  const std::vector<std::string>& values = condition.values;
  spend(condition.path, values.size());
  const std::string written = found.datum.as_text().value_or(std::string(found.datum.text));
  const bool matches = found.path != nullptr &&
                       (values.empty() || std::count(values.begin(), values.end(), written) > 0);
  return matches != condition.negated ? std::optional(found) : std::nullopt;
}

std::string Scope::field(const Path* path, std::size_t end) const {
  if (path == nullptr) return item_field();
  if (path->root == Path::Root::kLiteral) return {};
  const std::string written = path->text.substr(0, end);
  if (path->root != Path::Root::kVariable) return written.substr(written.starts_with('.') ? 1 : 0);
  return items_[static_cast<std::size_t>(path->number / 2)]->field +
         (path->steps.empty() ? "" : written.substr(path->steps[0].offset));
}

void Scope::note(const PathList& list, const Found& found, std::string_view shown) {
  if (!in.input.explains || found.path->root == Path::Root::kPod) return;
  const bool literal = found.path->root == Path::Root::kLiteral;
  if (literal && lower_case(list.key).ends_with("name")) return;
  sources.push_back({"", std::string(list.key), std::string(shown), literal ? "" : found.path->text,
                     field(found.path)});
}

void Scope::spend(const PathList& list, std::size_t steps) {
  if (steps > steps_left_)
    refuse(list, {}, "TooMany", "Too many: the document walks too many items of this object");
  steps_left_ -= steps;
}

void Scope::refuse(const PathList& list, const Found& at, const char* code,
                   const std::string& message) const {
  const std::string line = list.empty() ? ""
                                        : ", " + std::string(list.key) + " in " +
                                              document.where.file + ":" + std::to_string(list.line);
  const reader::Value place =
      at.datum.value || items_.empty() ? at.datum.value : items_.back()->datum.value;
  throw DeclaredFault(
      in.at(place, field(at.path))
          .fault(with_code(code, message + " (ResourceInterface " + document.name + line + ")")));
}

std::string path_texts(const PathList& list) {
  std::vector<std::string_view> texts;
  for (const Path& path : list.paths) texts.push_back(path.text);
  return joined(texts);
}

}  // namespace tessera::ingest
