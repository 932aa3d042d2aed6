// SPDX-License-Identifier: Apache-2.0
// serve_bench TESSERA FOLDER [ROW...]: measures the server on 100,000 nodes, with its data in
// FOLDER.
//
// Without a ROW it runs all but `months`, which takes an hour. Each runs in a process of its own. A
// missed target is printed, and is no failure.
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <ctime>
#include <filesystem>
#include <future>
#include <thread>

#include "bench/serve/busy.h"
#include "bench/serve/changes.h"
#include "bench/serve/cohort.h"
#include "bench/serve/rig.h"
#include "server/api/item_table.h"
#include "server/scheduler/replay.h"
#include "server/service/log.h"
#include "server/service/metrics.h"
#include "server/views/overview.h"

namespace tessera::bench {
namespace {

using Verb = api::Write::Verb;

constexpr int kNodes = 100'000, kLive = 42'000;  // gangs that use 84 % of the GPUs
constexpr std::uint64_t kBatch = 256;
constexpr int kWindow = 16;  // open batches: half of what the server takes
constexpr const char* kBatchPath = "/apis/tessera.dev/v1alpha1/batch";
constexpr double kMilli = 1000, kMega = 1e6;

struct Place {
  std::string binary, folder;
};

/// The oldest gangs end, and as many come.
Writes exchange(const InProcess& rig, std::uint64_t& next, std::uint64_t gangs,
                std::uint64_t live) {
  Writes writes;
  for (const std::uint64_t end = next + gangs; next < end; ++next) {
    writes.push_back(rig.job(next - live, true));
    writes.push_back(rig.job(next));
  }
  return writes;
}

void tell_difference(const server::Replay::Difference& each) {
  std::fprintf(stderr, "row %ju: %s was on %s, and is on %s\n", each.seq, each.workload.c_str(),
               each.recorded ? api::places_of(*each.recorded).c_str() : "-",
               each.replayed ? api::places_of(*each.replayed).c_str() : "-");
}

/// From a snapshot, a new engine must decide as the one that ran all the time.
void replay(const Place& place, server::Journal::From from) {
  server::Replay again(server::local_engine, {}, {tell_difference});
  const double began = seconds_now();
  (void)server::Journal::open(place.folder, {true})
      .value()
      ->read(from, [&](const server::Rows& rows,
                       bool of_snapshot) { return again.take(rows, of_snapshot); })
      .value();
  const bool whole = from == server::Journal::From::kOldestRow;
  report(whole ? "replay of that journal" : "replay from its last snapshot",
         static_cast<double>(again.counts().decisions), "decisions", whole ? 100'000 : 0);
  report("  that differ", static_cast<double>(again.counts().differences), "");
  report("  in", seconds_now() - began, "s");
}

/// Steady: long enough for snapshots, and for old rows to go.
void throughput(const Place& place) {
  constexpr double kSeconds = 100;
  InProcess rig(place.folder);
  rig.load(kNodes, kLive);
  rig.take_commits();
  const int snapshots = rig.snapshots();
  const double began = seconds_now();
  std::uint64_t next = kLive;
  while (seconds_now() < began + kSeconds) rig.send(exchange(rig, next, kBatch, kLive), kWindow);
  rig.drain();
  const double took = seconds_now() - began;
  report("in process for 100 s: submitted, placed, journaled, released",
         static_cast<double>(next - kLive) / took, "gangs/s", 10'000);
  report("  commits", static_cast<double>(rig.take_commits().size()) / took, "fsyncs/s");
  report("  snapshots that were finished meanwhile", rig.snapshots() - snapshots, "", 2);
  report("  gangs that hold their nodes at the end", static_cast<double>(rig.admitted()), "",
         kLive);
}

void replays(const Place& place) {
  constexpr std::uint64_t kGangs = 60'000;
  {
    InProcess rig(place.folder);
    rig.load(kNodes, kLive);
    for (std::uint64_t next = kLive; next < kLive + kGangs;) {
      rig.send(exchange(rig, next, kBatch, kLive), kWindow);
      if (next / kBatch == (kLive + kGangs / 2) / kBatch) rig.await_snapshot();
    }
    rig.drain();
  }
  replay(place, server::Journal::From::kOldestRow);
  replay(place, server::Journal::From::kLastSnapshot);
}

/// Open loop: a request is late from the time when it was due.
void latency(const Place& place) {
  constexpr int kRate = 1000, kSeconds = 30;
  InProcess rig(place.folder);
  rig.load(kNodes, kLive);
  rig.await_snapshot();
  rig.take_commits();
  std::vector<double> waits;
  const double began = seconds_now();
  std::uint64_t next = kLive;
  for (int i = 0; i < kRate * kSeconds; ++i) {
    const double due = began + i / double{kRate};
    std::this_thread::sleep_for(std::chrono::duration<double>(due - seconds_now()));
    rig.send(exchange(rig, next, 1, kLive), INT32_MAX,
             [&waits, due] { waits.push_back(seconds_now() - due); });
  }
  rig.drain();
  const std::vector<double> commits = rig.take_commits();
  report("1,000 gangs/s: submit to durable, p50", kMilli * quantile(waits, 0.5), "ms");
  report("  p99", kMilli * quantile(waits, 0.99), "ms", 0,
         3 * kMilli * quantile(commits, 0.99) + 5);
  report("  write and fsync, p50", kMilli * quantile(commits, 0.5), "ms");
  report("  write and fsync, p99", kMilli * quantile(commits, 0.99), "ms");
  report("  commits", static_cast<double>(commits.size()) / kSeconds, "fsyncs/s");
}

void over_http(const Place& place) {
  constexpr std::uint64_t kGangs = 100'000;
  const Program program(place.binary, place.folder);
  http::Client client(Program::target());
  Program::post(client, kBatchPath, queues_text());
  double began = seconds_now();
  for (int i = 0; i < kNodes; ++i) Program::post(client, "/api/v1/nodes", node_text(i));
  report("100,000 nodes, one request after the other", seconds_now() - began, "s", 0, 120);
  const auto run = [](std::uint64_t from, std::uint64_t to) {
    std::atomic<std::uint64_t> next = from;
    const auto send = [&] {
      http::Client own(Program::target());
      for (std::uint64_t first = 0; (first = next.fetch_add(kBatch)) < to;) {
        std::string body;
        for (std::uint64_t i = first; i < std::min(to, first + kBatch); ++i) {
          if (i >= kLive)
            body +=
                R"({"type":"DELETED","object":{"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"j)" +
                std::to_string(i - kLive) + "\"}}}\n";
          body += job_text(i);
        }
        Program::post(own, kBatchPath, std::move(body));
      }
    };
    const std::jthread second(send), third(send);
    send();
  };
  run(0, kLive);
  began = seconds_now();
  run(kLive, kLive + kGangs);
  report("over HTTP, 3 clients, batches of 256 gangs", kGangs / (seconds_now() - began), "gangs/s",
         2000);
}

/// 50,000 of the 100,000 gangs hold the whole cluster; the others wait.
void recovery(const Place& place, int size, std::size_t images) {
  const std::string nodes =
      std::to_string(size) + " gangs and nodes of " + (images == 0 ? "0.5 kB" : "15 kB");
  const auto start = [&](const std::string& after) {
    const double began = seconds_now();
    const Program program(place.binary, place.folder);
    report(nodes + ": ready after " + after, seconds_now() - began, "s", 0, 5);
  };
  std::optional<InProcess> rig(place.folder);
  rig->load(size, size, images);
  report(nodes + ": resident", resident() / (1 << 30), "GiB", 0, 2);
  rig.reset();
  start("kill -9");
  rig.emplace(place.folder).service().stop();
  rig.reset();
  start("SIGTERM");
}

/// Of a gang that fits in no rack.
void explanations(const Place& place, int nodes) {
  std::filesystem::remove_all(place.folder);
  InProcess rig(place.folder);
  rig.load(nodes, nodes / 10);
  const auto last = static_cast<std::uint64_t>(nodes);
  rig.send(writes_of(job_text(last, 5)));
  rig.drain();
  const auto ask = [&](const std::string& when, double most) {
    std::promise<bool> answered;
    const double began = seconds_now();
    rig.service().explain("default/job-j" + std::to_string(last), true,
                          [&](const auto& text) { answered.set_value(text.has_value()); });
    if (!answered.get_future().get()) give_up("the gang is not explained");
    report("/explain on " + std::to_string(nodes) + " nodes, " + when,
           kMilli * (seconds_now() - began), "ms", 0, most);
  };
  ask("first", 0);
  ask("asked again", 20);
  rig.send(writes_of(job_text(last + 1) + job_text(last + 2, 5)));
  rig.drain();
  ask("after new gangs", 20);
  std::string cordoned = node_text(0);
  rig.send(writes_of(cordoned.insert(1, R"("spec":{"unschedulable":true},)")));
  rig.drain();
  ask("after a node changed", 20);
  ask("asked again, with a cordoned node", 20);
}

/// Each job needs most of a rack, and 1,000 of them wait in 8 sizes.
void explanations_in_backlog(const Place& place, int nodes) {
  constexpr int kWaiting = 1000, kTraysOfRack = 18;
  std::filesystem::remove_all(place.folder);
  InProcess rig(place.folder);
  rig.load(nodes, 0);
  const int racks = nodes / kTraysOfRack;
  for (int i = 0; i < racks + kWaiting; ++i) {
    const std::string pods = std::to_string(kTraysOfRack - i % 8);
    const std::string old = R"("parallelism":8,"completions":8)";
    std::string job = job_text(static_cast<std::uint64_t>(i), 4);
    rig.send(writes_of(job.replace(job.find(old), old.size(),
                                   R"("parallelism":)" + pods + R"(,"completions":)" + pods)));
    if (i % 100 == 0) rig.drain();
  }
  rig.drain();
  const auto ask = [&](int number) {
    std::promise<std::string> answered;
    const double began = seconds_now();
    rig.service().explain("default/job-j" + std::to_string(number), true,
                          [&](const auto& text) { answered.set_value(text.value_or("")); });
    if (answered.get_future().get().find(R"("enough":true)") == std::string::npos)
      give_up("the gang has no remedy");
    return kMilli * (seconds_now() - began);
  };
  ask(racks + kWaiting - 1);
  double longest = 0;
  for (int i = 200; i < kWaiting; i += 101) longest = std::max(longest, ask(racks + i));
  report("/explain on " + std::to_string(nodes) + " nodes beside 1,000 waiting gangs, longest",
         longest, "ms", 0, 200);
}

/// Does the work of a scrape. The server itself counts a large cluster only every 15 seconds.
void scrape(server::Service& service, server::SharedSurvey& kept) {
  server::Survey& survey = kept.up_to_date();
  service.meters().text(
      {server::queue_usage_with_kai(service.catalogue().state(false), survey.reasons()),
       survey.free_room(),
       false,
       true,
       true,
       {}});
}

/// Reports the processor time of the whole server. With a backlog, one node is also cordoned.
void report_joins(const Place& place, int nodes, bool has_backlog) {
  constexpr int kTimes = 9, kTraysOfRack = 18;
  std::filesystem::remove_all(place.folder);
  InProcess rig(place.folder);
  rig.load(nodes, 0);
  std::string cordoned = node_text(0);
  if (has_backlog)
    rig.send(writes_of(cordoned.insert(1, R"("spec":{"unschedulable":true},)") + job_text(0, 5)));
  rig.await_snapshot();
  server::ServerClock clock;
  server::SharedSurvey survey(rig.service().catalogue(), clock);
  scrape(rig.service(), survey);
  const auto join = [&](std::string node) {
    for (std::size_t at = 0; (at = node.find("gb-r")) != std::string::npos;) node[at] = 'x';
    const std::clock_t began = std::clock();
    rig.send(writes_of(node));
    scrape(rig.service(), survey);
    return kMilli * static_cast<double>(std::clock() - began) / CLOCKS_PER_SEC;
  };
  std::vector<double> in_known_rack, in_new_rack;
  for (int i = 1; i <= kTimes; ++i) {
    in_known_rack.push_back(join(node_text(kTraysOfRack * i)));
    in_new_rack.push_back(join(node_text(nodes + kTraysOfRack * i)));
  }
  report("a node joins " + std::to_string(nodes) + " nodes" +
             (has_backlog ? " beside a backlog" : "") + ", and a scrape follows",
         quantile(in_known_rack, 0.5), "ms");
  report("  the first node of a rack", quantile(in_new_rack, 0.5), "ms");
}

void joins(const Place& place) {
  for (const bool has_backlog : {false, true}) {
    for (const int nodes : {kNodes / 10, kNodes}) report_joins(place, nodes, has_backlog);
  }
}

void large_nodes(const Place& place) {
  for (const int size : {kNodes / 10, kNodes}) {
    std::filesystem::remove_all(place.folder);
    recovery(place, size, 14'500);
  }
}

void changes(const Place& place) {
  constexpr int kWaiting = 20'000, kMembers = 3000;
  for (const int part : {10, 1}) {
    report_changes(kNodes / part, kLive / part);
    report_changes_beside(kWaiting / part, kMembers / part);
    explanations(place, kNodes / part);
  }
}

/// Each gang has a name, a label value and a bound pod of its own.
void months(const Place& place, std::uint64_t step) {
  constexpr std::uint64_t kGangs = 4096;
  InProcess rig(place.folder);
  rig.load(kNodes, kGangs);
  double first = 0, sum = 0, samples = 0;
  for (std::uint64_t next = kGangs; next < 10 * step;) {
    const std::uint64_t from = next;
    Writes writes = exchange(rig, next, kBatch, kGangs);
    std::string come, go;
    for (std::uint64_t i = from; i < next; ++i) {
      if (i >= kGangs + kBatch) go += pod_text(i - 2 * kBatch, "");
      come += pod_text(i - kBatch, "gb-r00000-n00");
    }
    for (const auto& [text, verb] :
         {std::pair(&go, Verb::kDelete), std::pair(&come, Verb::kApply)}) {
      for (api::Write& each : writes_of(*text, verb)) writes.push_back(std::move(each));
    }
    rig.send(std::move(writes), 4);
    // The mean over the last fifth of a step, since snapshots come and go.
    if (next % step > step * 4 / 5) sum += resident(), ++samples;
    if (next / step == from / step) continue;
    const double mean = std::exchange(sum, 0) / std::exchange(samples, 0);
    if (first == 0) first = mean;
    report("resident after " + std::to_string(next / step * step) + " jobs and pods", mean / kMega,
           "MB", 0, 1.05 * first / kMega);
    rig.take_commits();
  }
}

struct Row {
  std::string_view name;
  void (*run)(const Place&);
};
constexpr Row kRows[] = {
    {"full", [](const Place& place) { report_full_cluster(place.folder, 5556); }},
    {"throughput", throughput},
    {"replay", replays},
    {"latency", latency},
    {"http", over_http},
    {"recovery", [](const Place& place) { recovery(place, kNodes, 0); }},
    {"large-nodes", large_nodes},
    {"changes", changes},
    {"joins", joins},
    {"backlog", [](const Place& place) { explanations_in_backlog(place, kNodes); }},
    {"busy", [](const Place& place) { report_busy_cluster(place.folder, kNodes); }},
    {"busy-tenth", [](const Place& place) { report_busy_cluster(place.folder, kNodes / 10); }},
    {"cohort", [](const Place& place) { report_cohort(place.folder); }},
    {"days", [](const Place& place) { months(place, 100'000); }},
    {"months", [](const Place& place) { months(place, 1'000'000); }}};

}  // namespace
}  // namespace tessera::bench

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv, argv + argc);
  if (argc < 3) {
    std::fputs(
        "usage: serve_bench TESSERA FOLDER [full throughput replay latency http recovery "
        "large-nodes "
        "changes joins backlog busy busy-tenth cohort days months]\n",
        stderr);
    return 2;
  }
  const tessera::bench::Place place{words[1], words[2] + "/serve-bench-data"};
  tessera::server::configure_log(tessera::config::LogLevel::kWarning,
                                 tessera::config::LogFormat::kText);
  for (const auto& row : tessera::bench::kRows) {
    if (argc == 3 ? row.name == "months"
                  : std::count(words.begin() + 3, words.end(), row.name) == 0)
      continue;
    std::filesystem::remove_all(place.folder);
    if (fork() == 0) {
      row.run(place);
      std::_Exit(0);
    }
    int status = 0;
    wait(&status);
    std::filesystem::remove_all(place.folder);
    if (status != 0) return 1;
  }
  return 0;
}
