// SPDX-License-Identifier: Apache-2.0
#include "app/client/load_run.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <future>
#include <nlohmann/json.hpp>
#include <thread>

#include "app/console/signals.h"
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
  LoadRun(Remote& remote, LoadObjects& objects, const LoadPlan& plan, std::int64_t hold)
      : remote_(remote), objects_(objects), plan_(plan), hold_(hold), loop_(plan) {}
  ~LoadRun() { ends_ = true; }

  LoadFigures run(int connections, Progress& progress) {
    constexpr int kPauseMilliseconds = 50;
    for (int i = 0; i < connections; ++i) clients_.emplace_back(remote_.target());
    began_ = steady_nanoseconds();
    for (http::Client& client : clients_)
      senders_.push_back(std::async(std::launch::async, [this, &client] { drive(client); }));
    const auto has_ended = [](const std::future<void>& sender) {
      return sender.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    };
    for (bool more = true; more;) {
      const bool sends = !std::all_of(senders_.begin(), senders_.end(), has_ended);
      more = delete_due() || sends;
      progress.reach(static_cast<double>(now()) /
                     static_cast<double>(plan_.warmup + plan_.duration + hold_));
      if (more) pause_for(kPauseMilliseconds);
    }
    for (std::future<void>& sender : senders_) sender.get();
    LoadFigures figures = loop_.take_figures();
    figures.admitted = admitted_;
    return figures;
  }

 private:
  std::int64_t now() const { return steady_nanoseconds() - began_; }

  bool wait_until(std::int64_t time) const {
    constexpr std::int64_t kLongestSleep = 100'000'000;
    for (std::int64_t left = 0; !ends_ && !Interruption::came();) {
      if ((left = time - now()) <= 0) return true;
      std::this_thread::sleep_for(std::chrono::nanoseconds(std::min(left, kLongestSleep)));
    }
    return false;
  }

  void drive(http::Client& client) {
    const auto send = [&](std::int64_t first, std::int64_t count) {
      std::vector<int> codes = codes_of(client.call(objects_.jobs(first, count)), count);
      const std::lock_guard<std::mutex> lock(holding_);
      const std::int64_t until = now() + hold_;
      for (std::size_t i = 0; i < codes.size(); ++i) {
        if (codes[i] / 100 == 2) held_.emplace_back(until, first + static_cast<std::int64_t>(i));
      }
      return codes;
    };
    loop_.drive(
        {[this] { return now(); }, [this](std::int64_t time) { return wait_until(time); }, send});
  }

  /// False if no Job is left.
  bool delete_due() {
    const std::int64_t time = Interruption::came() ? INT64_MAX : now(),
                       counted = plan_.gangs_before(plan_.warmup);
    for (;;) {
      std::vector<std::int64_t> of_warmup, others;
      {
        const std::lock_guard<std::mutex> lock(holding_);
        for (std::size_t i = 0; i < kMostInBatch && !held_.empty() && held_[0].first <= time;
             ++i, held_.pop_front())
          (held_[0].second < counted ? of_warmup : others).push_back(held_[0].second);
        if (of_warmup.empty() && others.empty()) return !held_.empty();
      }
      objects_.delete_jobs(remote_, of_warmup);
      admitted_ += objects_.delete_jobs(remote_, others);
    }
  }

  Remote& remote_;
  LoadObjects& objects_;
  const LoadPlan plan_;
  const std::int64_t hold_;
  OpenLoop loop_;
  std::int64_t began_ = 0, admitted_ = 0;
  std::atomic<bool> ends_ = false;
  std::mutex holding_;
  std::deque<std::pair<std::int64_t, std::int64_t>> held_;  // until when, and which gang
  std::deque<http::Client> clients_;
  std::vector<std::future<void>> senders_;  // last: they use the others until they are destroyed
};

}  // namespace

LoadFigures offer_load(Remote& remote, LoadObjects& objects, const LoadPlan& plan,
                       std::int64_t hold, int connections, Progress& progress) {
  return LoadRun(remote, objects, plan, hold).run(connections, progress);
}

}  // namespace tessera::app
