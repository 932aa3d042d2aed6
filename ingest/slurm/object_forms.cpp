// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include "ingest/reader/reader.h"
#include "ingest/slurm/conf_text.h"
#include "ingest/slurm/forms.h"
#include "ingest/slurm/job_records.h"
#include "ingest/slurm/node_records.h"
#include "ingest/slurm/settings.h"

namespace tessera::ingest::slurm {
namespace {

using reader::Value;
using LayoutKind = WrittenLayout::Kind;

int line_of(Value value) { return static_cast<int>(value.position().line); }

void read_yaml_unit(Site& site, Value entry, WrittenLayout& layout) {
  constexpr const char* kKeys[] = {"block nodes", "switch nodes children", "ring nodes",
                                   "name nodes dims regions placements"};
  const std::string_view keys = kKeys[static_cast<int>(layout.kind)],
                         key = keys.substr(0, keys.find(' '));
  const Record record(entry);
  const Field& name = record[key];
  if (name) layout.units.push_back({Symbol(name.text), {}, {}, site.at(name.line)});
  record.allow(keys);
  if (!name) Field{std::string(key), "", 0}.refuse("its name");
  if (record["nodes"] && record["children"])
    name.refuse("a switch has nodes or children, not both");
  Unit& unit = layout.units.back();
  unit.hosts = site.hosts(record["nodes"]);
  unit.children = site.hosts(record["children"]);
  for (Value region = entry["regions"].first(); region; region = region.next()) {
    for (const Symbol host : site.hosts(Record(region)["nodes"])) unit.hosts.push_back(host);
  }
}

void read_yaml_topology(Site& site, Value entry) {
  constexpr const char* kLists[] = {"blocks", "switches", "rings", "toruses"};
  const Record record(entry);
  record.allow("topology cluster_default block tree ring torus3d flat");
  const Field& name = record["topology"];
  std::vector<int> kinds;
  for (int k = 0; k < std::ssize(kLayoutWords); ++k) {
    if (entry[kLayoutWords[k]].size() > 0 || record[kLayoutWords[k]].is_yes()) kinds.push_back(k);
  }
  if (!name || kinds.size() != 1)
    name.refuse("a topology has a name and one of tree, block, flat, ring and torus3d");
  const auto kind = static_cast<LayoutKind>(kinds[0]);
  const Value body = entry[kLayoutWords[kinds[0]]];
  Value units;
  if (kind != LayoutKind::kFlat) {
    const std::string list = kLists[kinds[0]];
    Record(body).allow(kind == LayoutKind::kBlock ? list + " block_sizes" : list);
    units = body[list];
    if (!units.is(reader::Type::kSequence)) Field{list, "", line_of(body)}.refuse("a list");
  }
  WrittenLayout& layout = site.layout(name.text, kind, true, name.line);
  if (layout.where.file == site.file && layout.where.line != name.line)
    name.refuse("line " + std::to_string(layout.where.line) + " has this name too");
  layout.is_default = record["clusterdefault"].is_yes();
  for (Value unit = units.first(); unit; unit = unit.next())
    site.attempt(line_of(unit), [&] { read_yaml_unit(site, unit, layout); });
  layout.block_sizes = read_block_sizes(Record(body)["blocksizes"]);
}

/// The switches and the NVLink domain of one instance become links, as those of Slurm's files do.
void read_instance(Site& site, Value instance) {
  constexpr std::uint32_t kMostLayers = 12;
  const Record record(instance);
  const Hosts host = site.hosts(record["id"]);
  if (host.size() != 1) Field{"id", record["id"].text, 0}.refuse("the name of one instance");
  const Value layers = instance["network_layers"];
  if (layers.size() > kMostLayers || !layers.text().empty() || layers.is(reader::Type::kMap))
    record["networklayers"].refuse("must be a list of at most 12 switches, the closest first");
  const auto link = [&](LayoutKind kind, std::string_view name, const Hosts& hosts,
                        const Hosts& children) {
    WrittenLayout& layout = site.layout(kind == LayoutKind::kBlock ? "topograph" : "topograph-tree",
                                        kind, false, line_of(instance));
    layout.of_links = true;
    layout.units.push_back({Symbol(name), hosts, children, site.at(line_of(instance))});
  };
  std::vector<topology::Labels::Entry> labels;
  for (Value v = instance["labels"].first(); v; v = v.next())
    labels.emplace_back(v.key(), v.text());
  site.instances.emplace_back(host[0], topology::Labels(std::move(labels)));
  Hosts below;
  for (Value v = layers.first(); v && !v.text().empty(); v = v.next()) {
    link(LayoutKind::kTree, v.text(), below.empty() ? host : Hosts(), below);
    below = {Symbol(v.text())};
  }
  for (const Value domain :
       {instance["labels"]["accelerator.topograph.run/domain"],
        instance["labels"]["network.topology.nvidia.com/accelerator"],
        instance["labels"]["nvidia.com/gpu.clique"], instance["attributes"]["nvlink"]}) {
    if (!domain.text().empty()) return link(LayoutKind::kBlock, domain.text(), host, {});
  }
}

/// What stands around a list of Slurm. The list of partitions is short, and is read whole.
void read_envelope(Site& site, Value root) {
  for (Value each = root["partitions"].first(); each; each = each.next())
    site.attempt(line_of(each), [&] { read_partition_object(site, each); });
  if (root["sinfo"])
    Field{"sinfo", "", 0}.refuse(
        "the output of scontrol show nodes --json, or of plain sinfo: this form is not read");
  if (const Value error = root["errors"].first())
    Field{"errors", Record(error)["description error"].text, line_of(error)}.refuse(
        "Slurm reported an error, so the list may not be whole");
}

bool read_config_map(Site& site, Value root) {
  const Value yaml = root["data"]["topology.yaml"], conf = root["data"]["topology.conf"];
  if (yaml.text().find("- topology:") != std::string_view::npos) {
    read_inner_objects(site, yaml.text(),
                       site.file + " (below line " + std::to_string(line_of(yaml)) + ")");
  } else if (has_conf_lines({conf.text()})) {
    read_conf(site, {conf.text(), line_of(conf)});
  } else {
    return false;
  }
  return true;
}

class InnerSink : public reader::Sink {
 public:
  explicit InnerSink(Site& site) : site_(site) {}
  void object(const reader::Object& object) override {
    if (object.root["kind"] || !read_object_form(site_, object))
      site_.warn("is not of Slurm, and is not read", site_.at(line_of(object.root)));
  }
  void error(Error error) override { site_.context.errors.push_back(std::move(error)); }

 private:
  Site& site_;
};

}  // namespace

bool read_object_form(Site& site, const reader::Object& object) {
  const Value root = object.root;
  const auto in_list = [&](std::string_view key) { return object.list_kind == key; };
  const auto has_list = [&](std::string_view key) { return root[key].is(reader::Type::kSequence); };
  const auto any = [](const auto& test) {
    return std::any_of(std::begin(reader::kOtherLists), std::end(reader::kOtherLists), test);
  };
  if (const Value kind = root["kind"])
    return kind.text() == "ConfigMap" && read_config_map(site, root);
  if (root["apiVersion"] ||
      (!any(in_list) && !any(has_list) && !has_list("partitions") && !root["topology"]))
    return false;
  site.attempt(line_of(root), [&] {
    if (in_list("nodes"))
      return read_nodes(site, node_record_of(root), NodeFacts::Source::kScontrol);
    if (in_list("jobs")) return read_queued_job(site, root);
    if (in_list("instances")) return read_instance(site, root);
    if (!in_list("sinfo"))
      root["topology"] ? read_yaml_topology(site, root) : read_envelope(site, root);
  });
  return true;
}

void read_inner_objects(Site& site, std::string_view text, const std::string& name) {
  const std::string outer = std::exchange(site.file, name);
  InnerSink sink(site);
  reader::read_text(text, name, {}, sink);
  site.file = outer;
}

}  // namespace tessera::ingest::slurm
