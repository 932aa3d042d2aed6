// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/load_run.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <future>
#include <nlohmann/json.hpp>
#include <thread>

#include "app/console/signals.h"
#include "app/loadtest/workload_watch.h"
#include "app/simulate/figure_text.h"
#include "server/http/clocks.h"

namespace tessera::app {
namespace {

/// An HTTP status for each gang of the request; 0 without an answer.
std::vector<int> codes_of(const Result<http::Response>& response, std::int64_t count) {
  constexpr int kSomeRefused = 207;
  std::vector<int> codes(static_cast<std::size_t>(count), response ? response->code : 0);
  if (codes[0] != kSomeRefused) return codes;
  const api::Json answer = api::json_of(response->body);
  const api::Json& items = api::at(answer, "items");
  for (std::size_t i = 0; i < std::min(codes.size(), items.size()); ++i) {
    if (const api::Json& code = api::at(items[i], "status.code"); code.is_number())
      codes[i] = code.get<int>();
  }
  return codes;
}

class LoadRun {
 public:
  LoadRun(Remote& remote, const TestInput& input, const LoadPlan& plan)
      : remote_(remote),
        input_(input),
        plan_(plan),
        loop_(plan),
        meter_(input.gpus, plan.warmup, planned_end()),
        node_changes_(input.node_changes) {}
  ~LoadRun() { ends_ = true; }

  LoadResult run(int connections, Progress& progress) {
    constexpr int kPauseMilliseconds = 5;
    for (int i = 0; i < connections; ++i) clients_.emplace_back(remote_.target());
    change_due_nodes(0);
    began_ = steady_nanoseconds();
    watcher_ = std::async(std::launch::async, [this] { watch(); });
    for (http::Client& client : clients_)
      senders_.push_back(std::async(std::launch::async, [this, &client] { drive(client); }));
    while (goes_on()) {
      change_due_nodes(now());
      end_due_gangs();
      progress.reach(std::min(1.0, seconds(now()) / seconds(planned_end())));
      pause_for(kPauseMilliseconds);
    }
    for (std::future<void>& sender : senders_) sender.get();
    ends_ = true;
    LoadFigures figures = loop_.take_figures();
    std::unique_lock lock(metering_);
    figures.scheduling = meter_.finish(now());
    const std::vector<std::int64_t> remaining = meter_.remaining();
    lock.unlock();
    write([&] { delete_gangs(remote_, input_, remaining); });
    return {std::move(figures), fault_};
  }

 private:
  std::int64_t now() const { return steady_nanoseconds() - began_; }
  std::int64_t planned_end() const { return plan_.warmup + plan_.duration; }

  /// A fault ends the test, which still has its figures.
  void write(const std::function<void()>& requests) {
    try {
      if (!fault_) requests();
    } catch (const CommandError& error) {
      fault_ = error;
      ends_ = true;
    }
  }

  bool goes_on() {
    constexpr std::int64_t kLongestSilence = 10 * kNano;
    const auto sends = [](const std::future<void>& sender) {
      return sender.wait_for(std::chrono::seconds(0)) != std::future_status::ready;
    };
    if (fault_ || Interruption::came()) return false;
    if (std::ranges::any_of(senders_, sends)) last_sent_ = now();
    const std::lock_guard lock(metering_);
    return std::ranges::any_of(senders_, sends) ||
           (meter_.unseen() > 0 && now() < last_sent_ + kLongestSilence) ||
           (!plan_.times.empty() && meter_.may_admit_more() && now() < 2 * planned_end());
  }

  bool wait_until(std::int64_t time) const {
    constexpr std::int64_t kLongestSleep = 100'000'000;
    for (std::int64_t left = 0; !ends_ && !Interruption::came();) {
      if ((left = time - now()) <= 0) return true;
      std::this_thread::sleep_for(std::chrono::nanoseconds(std::min(left, kLongestSleep)));
    }
    return false;
  }

  std::vector<int> send(http::Client& client, std::int64_t first, std::int64_t count) {
    std::string lines;
    for (std::int64_t gang = first; gang < first + count; ++gang) {
      TestInput::Submission own = input_.submission(gang);
      lines += own.line;
      const std::lock_guard lock(metering_);
      meter_.submit(gang, std::move(own.gang), plan_.planned(gang), now());
    }
    std::vector<int> codes =
        codes_of(client.call(submission_of(input_, std::move(lines), count)), count);
    const std::lock_guard lock(metering_);
    for (std::size_t i = 0; i < codes.size(); ++i) {
      if (codes[i] / 100 != 2) meter_.forget(first + static_cast<std::int64_t>(i), now());
    }
    return codes;
  }

  void drive(http::Client& client) {
    loop_.drive(
        {[this] { return now(); }, [this](std::int64_t time) { return wait_until(time); },
         [&](std::int64_t first, std::int64_t count) { return send(client, first, count); }});
  }

  void watch() {
    const auto observe = [this](std::int64_t gang,
                                const std::optional<GangMeter::Holding>& holding) {
      const std::lock_guard lock(metering_);
      if (!ends_) meter_.observe(gang, holding, now());
    };
    watch_gangs(remote_.target(), input_, observe, [this] { return !ends_; });
  }

  void end_due_gangs() {
    std::unique_lock lock(metering_);
    const std::vector<GangMeter::End> ended = meter_.take_ended(now());
    lock.unlock();
    std::vector<std::int64_t> gangs;
    gangs.reserve(ended.size());
    for (const GangMeter::End& each : ended) gangs.push_back(each.gang);
    write([&] { delete_gangs(remote_, input_, gangs); });
    lock.lock();
    for (const GangMeter::End& each : ended) meter_.note_deletion(each, now());
  }

  void change_due_nodes(std::int64_t time) {
    const auto due = static_cast<std::size_t>(
        std::ranges::upper_bound(node_changes_, time, {}, &TestInput::NodeChange::time) -
        node_changes_.begin());
    write([&] { change_nodes(remote_, input_, node_changes_.first(due)); });
    node_changes_ = node_changes_.subspan(due);
  }

  Remote& remote_;
  const TestInput& input_;
  const LoadPlan& plan_;
  OpenLoop loop_;
  std::mutex metering_;
  GangMeter meter_;
  std::span<const TestInput::NodeChange> node_changes_;  // These are still to come.
  std::int64_t began_ = 0, last_sent_ = 0;
  std::optional<CommandError> fault_;
  std::atomic<bool> ends_ = false;
  std::deque<http::Client> clients_;
  // These come last, since they use the others until they are destroyed.
  std::future<void> watcher_;
  std::vector<std::future<void>> senders_;
};

}  // namespace

LoadResult offer_load(Remote& remote, const TestInput& input, const LoadPlan& plan, int connections,
                      Progress& progress) {
  return LoadRun(remote, input, plan).run(connections, progress);
}

}  // namespace tessera::app
