// SPDX-License-Identifier: Apache-2.0
#include "output/text/rack_map.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <ranges>
#include <string_view>
#include <vector>

#include "output/text/table.h"
#include "topology/closed_cells.h"
#include "topology/text/printable.h"
#include "topology/text/wording.h"

namespace tessera::output {
namespace {

constexpr char kCordoned = '-', kDown = 'x', kDegraded = '!', kFree = '.', kMore = '+', kPods = '*',
               kOthers = '#', kSpare = 'r', kOwned = '=', kReserved = '~';
constexpr std::string_view kLetters = "abcdefghijklmnopqstuvwyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

/// Letters name workloads or queues, except 'x' and 'r'.
bool is_letter(char mark) {
  return mark != kDown && mark != kSpare && std::isalpha(static_cast<unsigned char>(mark));
}

class RackMap {
 public:
  RackMap(const core::ClusterView& cluster, const Census& census, MapBy by)
      : cluster_(cluster), census_(census), by_(by), uses_(host_uses(cluster)) {}

  std::string text(std::size_t level, bool headers) {
    const CensusLevel& shown = census_.levels[level];
    std::size_t most = 0;
    for (const Domain& domain : shown.domains) most = std::max(most, domain.hosts.size());
    std::string title = shown.name;
    for (char& c : title) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    const std::string last = std::to_string(most);
    const std::string first = std::string(last.size() > 1 ? last.size() - 1 : 0, '0') + "1";
    using Align = Table::Align;
    Table table({{title},
                 {first + ".." + last},
                 {"USE"},
                 {"FREE", Align::kRight},
                 {"WHOLE", Align::kRight},
                 {by_ == MapBy::kQueue ? "HOSTS OF WORKLOADS" : "START 16/8/4/1"}});
    for (const Domain& domain : shown.domains) table.add(row(domain));
    std::string text = table.text(headers);
    return headers ? with_legend(text) : text;
  }

 private:
  std::vector<std::string> row(const Domain& domain) {
    std::string hosts;
    for (const std::size_t position : domain.hosts) hosts += mark(census_.hosts[position]);
    std::string starts;
    for (const std::int64_t start : domain.starts) {
      starts += (starts.empty() ? "" : "/") + std::to_string(start);
    }
    return {domain.short_name,
            hosts,
            std::to_string(domain.devices - domain.free) + "/" + std::to_string(domain.devices),
            std::to_string(domain.free),
            std::to_string(domain.whole),
            by_ == MapBy::kQueue ? holders_of(domain) : starts};
  }

  /// Names those with the most hosts. A shared host counts for one of its workloads.
  std::string holders_of(const Domain& domain) const {
    constexpr std::size_t kMostNamed = 3;
    std::map<std::size_t, std::int64_t> hosts;  // by workload
    for (const std::size_t position : domain.hosts)
      ++hosts[uses_[index(census_.hosts[position].node)].workload];
    hosts.erase(HostUse::kNobody);
    std::vector<std::pair<std::int64_t, std::string>> holders;
    for (const auto& [position, count] : hosts) {
      const core::Workload& workload = cluster_.workload(position);
      holders.emplace_back(-count, workload.namespace_name + "/" + workload.origin.display());
    }
    std::ranges::sort(holders);
    std::vector<std::string> parts;
    for (const auto& [minus, name] : holders | std::views::take(kMostNamed))
      parts.push_back(std::to_string(-minus) + " " + printable(name));
    if (holders.size() > kMostNamed)
      parts.push_back("and " + std::to_string(holders.size() - kMostNamed) + " more");
    return parts.empty() ? "-" : joined(parts);
  }

  bool shows_holders() const { return by_ == MapBy::kGang || by_ == MapBy::kQueue; }

  char mark(const Host& host) {
    const HostUse& use = uses_[index(host.node)];
    if (use.health == HostUse::Health::kDown) return seen(kDown, "down");
    const std::int64_t used = host.used();
    const bool shows_holder = shows_holders() && (used > 0 || use.workload != HostUse::kNobody);
    if (use.health == HostUse::Health::kCordoned && !shows_holder)
      return seen(kCordoned, "cordoned");
    if (!shows_holders() && use.health == HostUse::Health::kDegraded)
      return seen(kDegraded, "degraded");
    if (by_ == MapBy::kHealth) return seen(kFree, "healthy");
    if (used == 0 && (!shows_holders() || use.workload == HostUse::kNobody)) {
      if (use.hold == HostUse::Hold::kReserved) return seen(kReserved, "reserved");
      if (use.hold == HostUse::Hold::kSpare)
        return seen(kSpare, std::string(closure_text(topology::Closure::kSpare)));
      if (use.hold == HostUse::Hold::kExclusive)
        return seen(kOwned, std::string(closure_text(topology::Closure::kExclusive)));
    }
    if (shows_holders()) return holder(use, used);
    if (used == 0) return seen(kFree, "free");
    if (used > 9) return seen(kMore, "more than 9 in use");
    return static_cast<char>('0' + used);
  }

  char holder(const HostUse& use, std::int64_t used) {
    if (use.workload == HostUse::kNobody) {
      return used > 0 ? seen(kPods, "other pods") : seen(kFree, "free");
    }
    if (by_ == MapBy::kQueue) {
      const std::string queue = use.queue.str();
      return letter_of(queue, queue.empty() ? "no queue" : queue, "other queues");
    }
    if (!use.sharers.empty()) return seen(kMore, "several");
    return letter_of(std::to_string(use.workload), cluster_.workload(use.workload).origin.display(),
                     "other gangs");
  }

  /// `others` is the meaning of the mark that remains when all letters are in use.
  char letter_of(const std::string& key, const std::string& name, const char* others) {
    if (const auto known = letters_.find(key); known != letters_.end()) return known->second;
    if (letters_.size() == kLetters.size()) return seen(kOthers, others);
    const char letter = kLetters[letters_.size()];
    return seen(letters_[key] = letter, name);
  }

  char seen(char mark, const std::string& meaning) {
    const auto known = std::find_if(legend_.begin(), legend_.end(),
                                    [&](const auto& entry) { return entry.first == mark; });
    if (known == legend_.end()) legend_.emplace_back(mark, printable(meaning));
    return mark;
  }

  /// The marks in use, at the right of the first rows: a row for each gang, one for the others.
  std::string with_legend(const std::string& text) const {
    std::vector<std::string> notes;
    std::string marks;
    for (const auto& [mark, meaning] : legend_) {
      const std::string note = std::string(1, mark) + " " + meaning;
      if (is_letter(mark)) {
        notes.push_back(note);
      } else {
        marks += (marks.empty() ? "" : "  ") + note;
      }
    }
    if (!marks.empty()) notes.push_back(marks);
    return beside(text, notes);
  }

  /// Notes at the right of the rows below the header, or below the map where rows run out.
  static std::string beside(const std::string& text, const std::vector<std::string>& notes) {
    std::vector<std::string> lines;
    std::size_t width = 0;
    for (std::size_t at = 0; at < text.size();) {
      const std::size_t end = text.find('\n', at);
      lines.push_back(text.substr(at, end - at));
      width = std::max(width, lines.back().size());
      at = end + 1;
    }
    for (std::size_t i = 0; i < notes.size(); ++i) {
      if (i + 1 >= lines.size()) lines.emplace_back();
      std::string& line = lines[i + 1];
      line.resize(width + 4, ' ');
      line += notes[i];
    }
    std::string out;
    for (const std::string& line : lines) out += line + "\n";
    return out;
  }

  const core::ClusterView& cluster_;
  const Census& census_;
  MapBy by_;
  std::vector<HostUse> uses_;
  std::map<std::string, char> letters_;               // by workload or queue
  std::vector<std::pair<char, std::string>> legend_;  // in order of appearance
};

}  // namespace

std::string rack_map(const core::ClusterView& cluster, const Census& census, std::size_t level,
                     MapBy by, bool headers) {
  return RackMap(cluster, census, by).text(level, headers);
}

}  // namespace tessera::output
