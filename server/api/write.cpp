// SPDX-License-Identifier: Apache-2.0
#include "server/api/write.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <nlohmann/json.hpp>

#include "ingest/fields/api_names.h"
#include "ingest/fields/metadata.h"
#include "server/api/versions.h"
#include "server/api/write_rules.h"
#include "topology/text/nearest.h"

namespace tessera::api {
namespace {

using live::ApiKind;
using Verb = Write::Verb;
using enum Written::Result;

Answer<live::Manifest> manifest_from(const Json& json) {
  if (!json.is_object()) return refuse(422, "the patch leaves no object");
  // With the kind in front, a field `items` makes no list.
  Result<live::Manifest> out;
  const Result<void> read = live::for_each_value(
      R"({"kind":"x","x":)" + text_of(json) + "}",
      [&](const reader::Object& each) { out = live::manifest_of(each.root["x"]); });
  if (!read || !out) return refuse(422, read ? out.error().message : read.error().message);
  return *std::move(out);
}

bool is_type_name(std::string_view text) {
  return !text.empty() && text.size() <= ingest::kLongestLabel &&
         std::all_of(text.begin(), text.end(),
                     [](unsigned char c) { return std::isalnum(c) != 0; });
}

std::unexpected<ApiError> full() {
  return refuse(
      507, "the server would hold more than server.limits.maxTotalBytes allows: delete something");
}

void add_texts(std::initializer_list<const std::vector<Error>*> lists,
               std::vector<std::string>& texts) {
  for (const std::vector<Error>* list : lists) {
    for (const Error& each : *list) texts.push_back(cause_text(each));
  }
}

class WriteCheck {
 public:
  WriteCheck(live::ObjectStore& objects, Write& write, const WriteBounds& bounds, std::uint64_t seq)
      : objects_(objects), write_(write), bounds_(bounds), seq_(seq) {}

  Answer<Checked> run() {
    if (auto found = find_kind().and_then([&] { return find_old(); }); !found)
      return std::unexpected(found.error());
    if (write_.verb == Verb::kDelete) return check_rights().and_then([&] { return remove(); });
    Answer<Checked> out = patch()
                              .and_then([&] { return check_rights(); })
                              .and_then([&] { return check_load_test(); })
                              .and_then([&] { return put(); });
    if (out)
      std::move(write_.warnings.begin(), write_.warnings.end(),
                std::back_inserter(out->written.warnings));
    return out;
  }

  /// Only where put() would take the body as it was sent. A known kind adds no kind.
  void read_ahead(live::FamilyReader& reader, const IsStored& is_stored) {
    if ((write_.verb != Verb::kCreate && write_.verb != Verb::kApply) || write_.only_status ||
        sent_.name.empty() || sent_.body.size() > bounds_.object_bytes ||
        live::find_api_kind(ingest::split_api_version(sent_.api_version).group, sent_.kind) ==
            nullptr)
      return;
    if (!find_kind() || !find_old() || !check_rights() ||
        (write_.verb == Verb::kApply && is_stored(*kind_, sent_)))
      return;
    if (kind_->is_workload() && !fact_ && !sent_.body.status.empty()) return;
    write_.ahead = std::make_shared<ReadObject>(read_with(reader, false, {}));
  }

 private:
  ReadObject read_with(live::FamilyReader& reader, bool edit, const live::Body& was) const {
    const auto object = object_with(sent_.body);
    if (old_.object)
      object->generation = old_.object->generation + (was.spec == sent_.body.spec ? 0 : 1);
    return {object, reader.probe(*object, !edit && (!fact_ || write_.strict), old_.object.get()),
            fact_, reader.edition()};
  }

  std::string named() const { return kind_->resource() + " \"" + sent_.name + "\""; }
  std::unexpected<ApiError> wrong(const std::string& field, std::string message) const {
    return invalid(kind_->kind, sent_.name, {field_error(field, std::move(message))});
  }

  Answer<void> find_kind() {
    const auto [group, version] = ingest::split_api_version(sent_.api_version);
    if (!is_type_name(sent_.kind) || !is_type_name(version))
      return refuse(400, "an object needs its kind and apiVersion");
    kind_ = live::find_api_kind(group, sent_.kind);
    // It may own pods.
    if (kind_ == nullptr && write_.facts && write_.by_operator && !write_.dry_run &&
        !sent_.namespace_name.empty() && ingest::object_name_faults(group).empty())
      kind_ = live::add_api_kind(group, sent_.kind, version);
    if (kind_ == nullptr || kind_->kind != sent_.kind) {
      std::vector<std::string> known;
      for (const ApiKind* each : live::api_kinds()) {
        if (each->group == group) known.push_back(each->kind);
      }
      return refuse(404,
                    "the server keeps no " + sent_.kind + " of " + sent_.api_version +
                        did_you_mean(sent_.kind, known),
                    "UnknownKind");
    }
    if (!kind_->takes(version))
      return refuse(400, sent_.kind + " is not read in " + sent_.api_version +
                             " (right: " + kind_->api_version(kind_->versions.back()) + ")");
    return {};
  }

  Answer<void> find_old() {
    if (sent_.namespace_name.empty()) sent_.namespace_name = "default";
    if (!kind_->reader.namespaced) sent_.namespace_name.clear();
    if (sent_.name.empty() && !sent_.generate_name.empty())
      sent_.name = ingest::invented_name(sent_.generate_name, {write_.uid, 0, 0, "", ""});
    if (sent_.name.empty()) return wrong("metadata.name", "Required value");
    old_ = find_item(objects_, *kind_, sent_.namespace_name, sent_.name);
    const bool creates = write_.verb == Verb::kCreate || write_.verb == Verb::kApply ||
                         (write_.patch_type == PatchType::kApply && !write_.only_status);
    if (!old_ && !creates) return refuse(404, named() + " not found");
    return {};
  }

  Answer<void> patch() {
    if (write_.verb != Verb::kPatch) return {};
    Json json = old_ ? json_of(old_.text(sent_.api_version)) : Json();
    const Answer<live::Manifest> made =
        apply_patch(write_.patch_type, json_of(write_.patch), json).and_then([&] {
          return manifest_from(json);
        });
    if (!made) return std::unexpected(made.error());
    const bool same_type = made->api_version == sent_.api_version ||
                           (old_.object && made->api_version == old_.object->api_version);
    const bool same_place = made->namespace_name.empty() || sent_.namespace_name.empty() ||
                            made->namespace_name == sent_.namespace_name;
    if (!same_type || !same_place || made->kind != sent_.kind || made->name != sent_.name)
      return refuse(400, "a patch cannot change apiVersion, kind, namespace or name");
    const std::string namespace_name = sent_.namespace_name;
    (sent_ = *made).namespace_name = namespace_name;
    if (old_.object) keep_spelling(*old_.object);
    return {};
  }

  /// A patch spells numbers anew: 129e6 becomes 129000000.0. That alone is no other spec.
  void keep_spelling(const live::Object& object) {
    std::string spec = object.body().spec;
    if (spec == sent_.body.spec) return;
    const Answer<live::Manifest> respelled = manifest_from(json_of(object.text()));
    if (respelled && respelled->body.spec == sent_.body.spec) sent_.body.spec = std::move(spec);
  }

  Answer<void> check_rights() {
    const bool bound = kind_->is_pod() &&
                       (sent_.bound || (old_ && objects_.entries().at(old_.object->key())->pod));
    fact_ = write_.facts || bound || kind_->part == ApiKind::Part::kNode;
    if (!write_.by_operator && (fact_ || !kind_->is_of_users()))
      return refuse(403, "only an operator may write " + (bound          ? "bound pods"
                                                          : write_.facts ? "facts"
                                                                         : kind_->resource()));
    if (old_ && write_.verb == Verb::kCreate)
      return refuse(409, named() + " already exists", "AlreadyExists");
    // The version of a fact is that of another server.
    const bool foreign = write_.facts || (fact_ && write_.verb == Verb::kApply);
    if (old_ && !sent_.uid.empty() && sent_.uid != old_.uid()) {
      if (!foreign || write_.verb == Verb::kDelete || write_.only_status)
        return refuse(409, named() + " has uid " + old_.uid() + ", not " + sent_.uid);
      old_ = {};
    }
    if (old_ && !foreign && !sent_.version.empty() &&
        sent_.version != std::to_string(old_.version()))
      return refuse(409, named() + " has changed: it has resourceVersion " +
                             std::to_string(old_.version()) + ". Read it and try again");
    return {};
  }

  Answer<void> check_load_test() const {
    if (old_ || write_.allows_load_test || !objects_.gangs().has_real_work() ||
        sent_.body.metadata.find(live::kLoadTestLabel) == std::string::npos ||
        !at(json_of("{" + sent_.body.metadata.substr(1) + "}"), "labels")
             .contains(live::kLoadTestLabel))
      return {};
    return refuse(403,
                  "this server holds real workloads, so it takes a load test only if it runs with "
                  "--allow-loadtest");
  }

  std::shared_ptr<live::Object> object_with(const live::Body& body) const {
    auto object = std::make_shared<live::Object>();
    object->kind = kind_;
    object->api_version = sent_.api_version;
    object->namespace_name = sent_.namespace_name;
    object->name = sent_.name;
    object->uid = old_ ? old_.uid() : fact_ && !sent_.uid.empty() ? sent_.uid : write_.uid;
    object->created = old_.object ? old_.object->created
                      : old_      ? old_.gang->workload->made
                      : fact_     ? sent_.created.value_or(write_.time)
                                  : write_.time;
    object->version = seq_;
    object->set_body(body);
    return object;
  }

  Answer<Checked> remove() {
    if (const std::string user = write_.force || write_.facts ? "" : first_user(objects_, old_);
        !user.empty())
      return refuse(409,
                    named() + " is in use by the admitted workload " + user +
                        ". End it first, or force the deletion",
                    "InUse");
    Checked out{{kDeleted, old_}};
    const bool empties = kind_->kind == "Namespace" && kind_->group.empty() && !write_.facts;
    if (const std::size_t left = empties ? objects_.count_in(sent_.name) : 0; left > 0)
      out.written.warnings.push_back("the objects in namespace " + sent_.name +
                                     " are not deleted (" + std::to_string(left) +
                                     " left), and its workloads keep their nodes: delete them too");
    out.changes.push_back({old_.object ? old_.object : object_with({}), true, false, !old_.object});
    if (!old_.object || kind_->part != ApiKind::Part::kMember || kind_->is_pod()) return out;
    for (const std::string& key : objects_.gangs().of_source(old_.object->key()))
      out.written.released = out.written.released || objects_.gangs().find(key)->admission;
    if (objects_.gangs().awaits_orders()) return out;  // The cluster deletes the Workloads.
    for (live::ObjectPtr& workload : objects_.workloads_of(*old_.object))
      out.changes.push_back({std::move(workload), true});
    return out;
  }

  /// Leaves in both bodies only what clients own, unless this is a fact.
  Answer<void> set_server_status_aside(live::Body& was) {
    if (fact_ || (!old_ && sent_.body.status.empty())) return {};
    Json before = json_of(object_with(was)->text()),
         after = json_of(object_with(sent_.body)->text());
    if (!write_.by_operator &&
        at(after, "status.admissionChecks") != at(before, "status.admissionChecks"))
      return refuse(403, "only an operator may write status.admissionChecks");
    const Json& admission = at(after, "status.admission");
    if (admission != at(before, "status.admission") &&
        (!admission.is_null() || write_.verb == Verb::kPatch)) {
      if (!write_.by_operator) return refuse(403, "status.admission belongs to the scheduler");
      if (admission.is_null())
        return wrong("status.admission", "cannot be removed: set spec.active to false");
      fact_ = true;
      return {};
    }
    drop_server_status(old_.gang, before);
    drop_server_status(old_.gang, after);
    return manifest_from(before)
        .and_then([&](const live::Manifest& made) {
          was = made.body;
          return manifest_from(after);
        })
        .transform([&](const live::Manifest& made) { sent_.body = made.body; });
  }

  Answer<Checked> put() {
    live::Body was = old_.object ? old_.object->body() : live::Body();
    const bool converts = old_.object && needs_conversion(*old_.object, sent_.api_version);
    if (const bool with_gang = old_.gang && !(fact_ && old_.object); with_gang || converts) {
      const Item item = with_gang ? old_ : Item{old_.object};
      const auto shown = manifest_from(json_of(item.text(sent_.api_version)));
      if (!shown) return std::unexpected(shown.error());
      was = shown->body;
    }
    if (sent_.body.status.empty() && write_.verb != Verb::kPatch && !write_.facts)
      sent_.body.status = was.status;
    if (write_.only_status) sent_.body = {was.metadata, was.spec, sent_.body.status};
    if (write_.only_status && old_.object && !converts)
      sent_.api_version = old_.object->api_version;
    if (auto done = kind_->is_workload() ? set_server_status_aside(was) : Answer<void>(); !done)
      return std::unexpected(done.error());
    if (old_ && sent_.body == was &&
        (!old_.object || converts || old_.object->api_version == sent_.api_version))
      return Checked{{kUnchanged, old_}};
    // An object that an earlier release stored with such metadata can still be changed elsewhere.
    if (!sent_.malformed.empty() && sent_.body.metadata != was.metadata)
      return invalid(kind_->kind, sent_.name, sent_.malformed);
    return store(was);
  }

  /// The body differs from `was`.
  Answer<Checked> store(const live::Body& was) {
    const bool edit = old_ && !old_.object && !fact_;
    const std::size_t size = sent_.body.size() + sent_.uid.size();
    if (size > bounds_.object_bytes + (edit ? was.spec.size() : 0))
      return wrong("", "Too long: it has " + std::to_string(size) + " bytes, at most " +
                           std::to_string(bounds_.object_bytes));
    const bool grows = !old_ || sent_.body.size() > was.size();
    if (grows && objects_.bytes() + size > bounds_.total_bytes + was.size()) return full();
    if (!fact_ && kind_->part == ApiKind::Part::kMember &&
        objects_.replicas_in_turn() >= kMostReplicasInTurn)
      return refuse(429, "the objects before it make more than " +
                             std::to_string(kMostReplicasInTurn) +
                             " workloads at once: send it again");
    live::FamilyReader& reader = objects_.cluster().reader();
    const bool was_read =
        write_.ahead && !old_ && write_.ahead->fact == fact_ &&
        (write_.ahead->edition == reader.edition() || kind_->part != ApiKind::Part::kMember);
    ReadObject read = was_read ? std::move(*write_.ahead) : read_with(reader, edit, was);
    if (read.probe.node && read.probe.node->labels == sent_.kept_labels)
      read.probe.node->labels = sent_.kept_labels;
    const std::shared_ptr<live::Object>& object = read.object;
    object->version = seq_;
    Checked out{{old_ ? kChanged : kCreated, {object}},
                {{object, false, fact_, edit}},
                std::move(read.probe)};
    if (!out.probe.unreadable.empty())
      return invalid(kind_->kind, sent_.name, out.probe.unreadable);
    if (const std::size_t more = edit ? 0 : objects_.growth(*object, out.probe);
        more > 0 && objects_.bytes() + size + more > bounds_.total_bytes + was.size())
      return full();
    const Answer<void> good = edit ? keep_edits(was, out) : check_content(*object, out);
    if (!good) return std::unexpected(good.error());
    return out;
  }

  Answer<void> check_content(const live::Object& object, Checked& out) {
    const live::Probe& probe = out.probe;
    if (!fact_ && !probe.invalid.empty()) return invalid(kind_->kind, sent_.name, probe.invalid);
    if (write_.strict && !probe.unknown.empty())
      return refuse(400, "strict decoding error: " + cause_text(probe.unknown[0]));
    if (probe.node && !write_.dry_run && !objects_.cluster().has_room_for(*probe.node))
      return wrong("status.allocatable", "the nodes have too many different resources");
    add_texts({&probe.invalid, &probe.unknown, &probe.warnings, &probe.provisional},
              out.written.warnings);
    add_texts({&probe.warnings, &probe.provisional}, out.written.provisional);
    add_texts({&probe.unknown, &probe.warnings}, out.written.ignored);
    const std::vector<Error>& faults = probe.invalid.empty() ? probe.provisional : probe.invalid;
    if (!faults.empty() && (!probe.alone || probe.alone->gangs.empty()))
      out.written.fault = cause_text(faults[0]);
    if (!old_.object || probe.only_replicas) return {};
    if (probe.alone) add_ignored_changes(*probe.alone, out.written.ignored);
    Fixed fixed = changes_of_fixed(objects_, *old_.object, object, probe);
    if (!fact_ && !fixed.causes.empty()) return invalid(kind_->kind, sent_.name, fixed.causes);
    out.changes[0].anew = std::move(fixed.gangs);
    out.changes[0].resizes = fixed.resizes;
    return {};
  }

  /// A running PodGroup keeps its last valid groups, so its Gang does not show the fault.
  void add_ignored_changes(const live::Linked& read, std::vector<std::string>& notes) {
    for (const live::Linked::Gang& each : read.gangs) {
      if (each.workload.invalid.empty()) continue;
      const live::GangPtr gang = objects_.gangs().find(each.workload.key());
      if (gang && gang->admission && gang->workload->is_made_of_pods())
        notes.push_back("the running gang ignores its changes: " + each.workload.invalid_text());
    }
  }

  Answer<void> keep_edits(const live::Body& was, Checked& out) {
    return edits_between(*old_.gang, json_of(object_with(was)->text()),
                         json_of(out.changes[0].object->text()), out.written.warnings)
        .and_then(manifest_from)
        .transform(
            [&](const live::Manifest& edits) { out.changes[0].object = object_with(edits.body); });
  }

  live::ObjectStore& objects_;
  Write& write_;
  live::Manifest& sent_ = write_.manifest;
  const WriteBounds& bounds_;
  const std::uint64_t seq_;
  const ApiKind* kind_ = nullptr;
  Item old_;
  bool fact_ = false;
};

}  // namespace

Item find_item(live::ObjectStore& objects, const ApiKind& kind, const std::string& namespace_name,
               const std::string& name) {
  Item item{objects.find(kind.key(namespace_name, name))};
  const live::GangPtr gang =
      kind.is_workload() ? objects.gangs().find(namespace_name + "/" + name) : nullptr;
  if (gang &&
      (item ? gang->stored && gang->workload->uid == item.uid() : !gang->stored && gang->shown()))
    item.gang = gang;
  return item;
}

Answer<Checked> check_write(live::ObjectStore& objects, Write write, const WriteBounds& bounds,
                            std::uint64_t seq) {
  try {
    return WriteCheck(objects, write, bounds, seq).run();
  } catch (const Json::exception& error) {  // nothing has changed, so the server goes on
    return refuse(500, std::string("internal error, please report it: ") + error.what());
  }
}

void read_ahead(live::FamilyReader& reader, Write& write, const WriteBounds& bounds,
                const IsStored& is_stored) {
  static live::ObjectStore none;  // never changes
  try {
    WriteCheck(none, write, bounds, 0).read_ahead(reader, is_stored);
  } catch (const Json::exception&) {  // check_write() meets it again, and tells it
  }
}

Answer<std::vector<Write>> writes_of(std::string_view text, const Write& like, std::size_t most) {
  Answer<std::vector<Write>> out;
  const Result<void> read = live::for_each_value_while(text, [&](const reader::Object& each) {
    const bool is_event = !each.root["kind"] && each.root["type"] && each.root["object"];
    const std::string_view type = is_event ? each.root["type"].text() : "";
    if (type == "BOOKMARK") return true;
    Result<live::Manifest> manifest = live::manifest_of(is_event ? each.root["object"] : each.root);
    if (!manifest || manifest->kind == "List") {
      out = refuse(400, manifest ? "the items of a List must be a list" : manifest.error().message);
    } else if (out->size() == most) {
      out = refuse(413, "a batch holds at most " + std::to_string(most) + " objects");
    } else {
      if (manifest->kind.empty() && each.list_kind.ends_with("List")) {
        manifest->kind = each.list_kind.substr(0, each.list_kind.rfind("List"));
        manifest->api_version = each.list_api_version;
      }
      out->emplace_back(like).manifest = *std::move(manifest);
      if (type == "DELETED") out->back().verb = Verb::kDelete;
      for (const Error& warning : each.warnings) out->back().warnings.push_back(warning.text());
    }
    return out.has_value();
  });
  if (!read) return refuse(400, read.error().text());
  return out;
}

void review_warnings(live::ObjectStore& objects, std::vector<Answer<Written>>& batch) {
  const auto is_member = [](const Written& each) {
    return each.item.kind().part == live::ApiKind::Part::kMember;
  };
  if (std::none_of(batch.begin(), batch.end(),
                   [&](const auto& each) { return each && each->stored && !is_member(*each); }))
    return;
  for (Answer<Written>& each : batch) {
    if (!each || each->provisional.empty() || !each->item.object || !is_member(*each)) continue;
    const live::Probe probe = objects.cluster().reader().probe(*each->item.object, true);
    std::vector<std::string> remaining;
    add_texts({&probe.warnings, &probe.provisional}, remaining);
    for (const std::string& warning : remaining) std::erase(each->provisional, warning);
    for (const std::string& answered : each->provisional) {
      std::erase(each->warnings, answered);
      std::erase(each->ignored, answered);
    }
  }
}

}  // namespace tessera::api
