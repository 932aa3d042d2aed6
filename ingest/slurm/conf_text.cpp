// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/conf_text.h"

#include <algorithm>
#include <bit>
#include <map>
#include <set>

#include "ingest/slurm/node_records.h"
#include "ingest/slurm/settings.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

const std::vector<std::string> kLineKeys = {
    "NodeName", "PartitionName",   "SwitchName", "BlockName", "BlockSizes",
    "RingName", "AggregatedBlock", "DownNodes",  "NodeSet",   "TopologyPlugin"};

constexpr std::string_view kNodeKeys =
    "NodeName CPUs RealMemory Gres State Feature Features Sockets CoresPerSocket ThreadsPerCore "
    "Boards SocketsPerBoard Procs NodeHostname NodeAddr BcastAddr CoreSpecCount CpuBind "
    "CpuSpecList MemSpecLimit Parameters Port Reason RestrictedCoresPerGPU TmpDisk Topology "
    "TRESWeights Weight GresConf SuspendTime MaxDrainedTres";

std::string first_key(std::string_view line) {
  return lower_case(line.substr(0, line.find_first_of("= \t")));
}

bool is_line_key(const std::string& key) {
  return std::any_of(kLineKeys.begin(), kLineKeys.end(), [&](const std::string& each) {
    return each.size() == key.size() && lower_case(each) == key;
  });
}

class ConfReader {
 public:
  ConfReader(Site& site, Lines text, const std::string& topology)
      : site_(site), text_(text), topology_(topology) {}

  void read() {
    while (text_.next()) {
      const int number = text_.number;
      const std::string key = first_key(text_.trimmed());
      if (key.empty() || key[0] == '#') continue;
      shown_ = is_shown();
      site_.attempt(number, [&] { shown_ ? take(key, shown_record()) : take_line(key, number); });
    }
  }

 private:
  static bool goes_on(const Lines& next) {
    return !is_line_key(first_key(next.trimmed())) && !next.trimmed().empty() &&
           (next.line[0] == ' ' || next.line.find('=') != std::string_view::npos);
  }

  /// True if the record that begins here has a key that only scontrol prints.
  bool is_shown() const {
    if (!is_line_key(first_key(text_.trimmed()))) return false;
    Lines next = text_;
    do {
      for (const char* mark : {"CPUTot=", "CPUAlloc=", "AllocTRES=", "TotalNodes=", "GresUsed="}) {
        if (!next.trimmed().starts_with('#') && next.line.find(mark) != std::string_view::npos)
          return true;
      }
    } while (next.next() && goes_on(next));
    return false;
  }

  /// scontrol goes on in further lines, and does not quote the texts that people wrote.
  Record shown_record() {
    Record record;
    for (bool more = true; more;) {
      for (const std::string& word : split(text_.trimmed(), " ")) {
        const std::size_t sign = word.find('=');
        if (word.starts_with("Reason=") || word.starts_with("Comment=") ||
            word.starts_with("Extra="))
          break;
        if (word.starts_with("DrainedTRES=")) {  // Its reasons may have blanks.
          const std::string_view rest = text_.trimmed().substr(text_.trimmed().find(word));
          record.set({"DrainedTRES", std::string(rest.substr(sign + 1)), text_.number});
        } else if (sign != std::string::npos)
          record.set({word.substr(0, sign), word.substr(sign + 1), text_.number});
      }
      Lines next = text_;
      more = next.next() && goes_on(next);
      if (more) text_ = next;
    }
    return record;
  }

  std::string whole_line() {
    std::string whole;
    do {
      if (!whole.empty()) whole.pop_back();
      Lines bare = text_;
      bare.line = bare.line.substr(0, bare.line.find('#'));
      if (bare.line.ends_with('\\') && bare.line.size() < text_.line.size()) bare = text_;
      const bool apart =
          (bare.line.starts_with(' ') || bare.line.starts_with('\t')) && !whole.ends_with(',');
      whole.append(apart ? " " : "").append(bare.trimmed());
    } while (whole.ends_with('\\') && text_.next());
    return whole;
  }

  void take_line(const std::string& key, int number) {
    std::vector<std::string> words;
    for (std::string& word : shell_words(whole_line())) {
      const bool joins =
          !words.empty() && (word.starts_with('=') ||
                             (words.back().ends_with('=') && word.find('=') == std::string::npos));
      (joins ? words.back() : words.emplace_back()) += word;
    }
    if (key == "include" && words.size() > 1)
      site_.included[base_name(words[1])] = site_.at(number);
    Record record;
    for (const std::string& word : words) {
      const std::size_t sign = word.find('=');
      if (sign != std::string::npos) {
        record.set({word.substr(0, sign), word.substr(sign + 1), number});
      } else if (is_line_key(key)) {
        Field{"", word, number}.refuse("must be KEY=VALUE");
      } else if (&word == words.data() && key != "include") {
        Field{"", word, number}.refuse(
            "must be KEY=VALUE (the output of another command needs a file of its own)");
      }
    }
    take(key, std::move(record));
  }

  void take(const std::string& key, Record record) {
    using Kind = WrittenLayout::Kind;
    const Field name = record[key];
    if (is_line_key(key) && name.text.empty()) name.refuse("it has no value");
    if (key == "nodename" || key == "partitionname") {
      take_with_defaults(key, record);
    } else if (key == "downnodes") {
      read_nodes(site_, record, NodeFacts::Source::kDownNodes);
    } else if (key == "nodeset") {
      site_.hosts(record["nodes"]);
      site_.node_sets[name.text] = record;
    } else if (key == "switchname") {
      record.allow("SwitchName Switches Nodes LinkSpeed Level");
      if (!record["level"] && record["switches"] && record["nodes"])
        name.refuse("a switch has Nodes or Switches, not both");
      add_unit(Kind::kTree, name, record);
    } else if (key == "blockname" || key == "ringname") {
      record.allow("BlockName RingName Nodes BlockIndex RingIndex BlockSize RingSize");
      add_unit(key == "blockname" ? Kind::kBlock : Kind::kRing, name, record);
    } else if (key == "blocksizes") {
      site_.layout(topology_, Kind::kBlock, false, name.line).block_sizes = read_block_sizes(name);
    } else if (key != "aggregatedblock") {
      if (record["nodes switches cpus gres"] || key.starts_with("block"))
        Field{"", name.key, name.line}.refuse("no such line is known" +
                                              did_you_mean(name.key, kLineKeys));
      read_cluster_settings(site_, record);
    }
    if (const auto size = record["blocksize"].count(1))
      site_.layout(topology_, Kind::kBlock, false, name.line).block_sizes.insert(*size);
  }

  void take_with_defaults(const std::string& key, Record& record) {
    if (record["name autodetect helper"].given()) return;  // gres.conf and helpers.conf
    const bool of_nodes = key == "nodename";
    if (of_nodes && !shown_) record.allow(kNodeKeys);
    record.add_defaults(defaults_[key]);
    if (lower_case(record[key].text) == "default" && !shown_) {
      defaults_[key] = record;
    } else if (of_nodes) {
      read_nodes(site_, record,
                 shown_ ? NodeFacts::Source::kScontrol : NodeFacts::Source::kConfiguration);
    } else {
      read_partition(site_, record, !shown_);
    }
  }

  /// A block with a fault keeps its place: the blocks behind it stay in their aggregates.
  void add_unit(WrittenLayout::Kind kind, const Field& name, const Record& record) {
    Unit& unit = site_.layout(topology_, kind, false, name.line)
                     .units.emplace_back(Unit{Symbol(name.text), {}, {}, site_.at(name.line)});
    unit.children = site_.hosts(record["switches"]);
    if (unit.children.empty()) unit.hosts = site_.hosts(record["nodes"]);
  }

  Site& site_;
  Lines text_;
  const std::string& topology_;
  bool shown_ = false;  // scontrol printed the present record
  std::map<std::string, Record> defaults_;
};

}  // namespace

bool has_conf_lines(Lines text) {
  while (text.next()) {
    const std::string key = first_key(text.trimmed());
    if ((is_line_key(key) || is_cluster_setting(key)) && !key.starts_with('#') &&
        text.line.find('=') != std::string_view::npos)
      return true;
  }
  return false;
}

void read_conf(Site& site, Lines text, const std::string& topology) {
  ConfReader(site, text, topology).read();
}

std::set<std::int64_t> read_block_sizes(const Field& sizes) {
  std::set<std::int64_t> all;
  for (const std::string& part : split(sizes.text, ",")) {
    const std::int64_t size = sizes.with(part).count(1).value_or(1),
                       base = all.empty() ? size : *all.begin();
    if (size % base != 0 || !std::has_single_bit(static_cast<std::uint64_t>(size / base)) ||
        all.lower_bound(size) != all.end())
      sizes.refuse("each further size is the first times 2, 4, 8, ..., the smallest first");
    all.insert(size);
  }
  return all;
}

}  // namespace tessera::ingest::slurm
