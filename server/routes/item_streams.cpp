// SPDX-License-Identifier: Apache-2.0
#include "server/routes/item_streams.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <future>
#include <utility>

#include "server/api/item_table.h"
#include "server/http/clocks.h"
#include "server/routes/call.h"

namespace tessera::server {
namespace {

constexpr std::size_t kPieceBytes = 64 * std::size_t{1024}, kEventsAtOnce = 64;

std::string table_head(const live::ApiKind& kind) {
  return R"({"apiVersion":"meta.k8s.io/v1","kind":"Table","columnDefinitions":)" +
         api::table_columns(kind) + R"(,"rows":[)";
}

/// Closes the list of items. `more`: further keys of the metadata.
std::string list_end(std::uint64_t version, const std::string& more = "") {
  return R"(],"metadata":{"resourceVersion":")" + std::to_string(version) + "\"" + more + "}}";
}

std::string row_of(const View& view, const api::Item& item, std::uint64_t version) {
  const auto found = item.gang && item.gang->waits() ? view.reasons.find(item.gang->workload->key())
                                                     : view.reasons.end();
  const Summary judged = found == view.reasons.end() ? Summary() : found->second;
  return api::table_row(item, version, now_seconds() * config::kNanosPerSecond, view.whole_rows,
                        judged.reason, judged.never_fits);
}

class ListStream : public http::Stream {
 public:
  ListStream(View view, WatchCache::Page page, std::uint64_t limit)
      : view_(std::move(view)), page_(std::move(page)), limit_(limit == 0 ? UINT64_MAX : limit) {}

  State next(std::string& out) override {
    if (next_ == 0)
      out = view_.table ? table_head(*view_.kind)
                        : R"({"apiVersion":)" + live::json_string(view_.api_version) +
                              R"(,"kind":")" + view_.kind->kind + R"(List","items":[)";
    while (next_ < page_.items.size() && shown_ < limit_) {
      const api::Item& item = page_.items[next_++];
      if (!view_.selector.matches(item)) continue;
      out += shown_++ == 0 ? "\n" : ",\n";
      out += view_.table ? row_of(view_, item, 0) : item.text(view_.api_version);
      if (out.size() >= kPieceBytes) return State::kMore;
    }
    std::string token;
    if (next_ < page_.items.size()) {
      const api::Item& last = page_.items[next_ - 1];
      token = R"(,"continue":)" + live::json_string(std::to_string(page_.version) + "_" +
                                                    last.namespace_name() + "_" + last.name());
    }
    out += list_end(page_.version, token) + "\n";
    return State::kEnds;
  }

 private:
  const View view_;
  const WatchCache::Page page_;
  const std::uint64_t limit_;
  std::size_t next_ = 0, shown_ = 0;
};

class WatchStream : public http::Stream {
 public:
  WatchStream(View view, const WatchCache& catalogue, WatchOptions options)
      : view_(std::move(view)),
        catalogue_(catalogue),
        options_(std::move(options)),
        version_(options_.start.version) {
    for (api::Item& item : std::exchange(options_.start.items, {}))
      events_.push_back({0, {}, std::move(item)});
  }

  State next(std::string& out) override {
    if (!options_.allowed()) {
      out += line("ERROR", api::ApiError{401, "the token is revoked"}.json());
      return State::kEnds;
    }
    while (out.size() < std::min(kPieceBytes, options_.buffer_bytes)) {
      if (!events_.empty()) {
        update_reasons(events_.front());
        if (next_reasons_.valid()) return out.empty() ? State::kWaits : State::kMore;
        write(events_.front(), out);
        events_.pop_front();
        continue;
      }
      if (std::exchange(options_.marks_start, false))
        out += bookmark(R"(,"annotations":{"k8s.io/initial-events-end":"true"})");
      if (steady_nanoseconds() >= options_.until) {
        if (options_.bookmarks) out += bookmark("");
        return State::kEnds;
      }
      std::uint64_t version = version_;
      const auto more = catalogue_.events(*view_.kind, version, kEventsAtOnce);
      version_ = version;
      if (!more) {
        out += line("ERROR", expired(version_).error().json());
        return State::kEnds;
      }
      if (more->empty()) return out.empty() ? State::kWaits : State::kMore;
      events_.assign(more->begin(), more->end());
    }
    return State::kMore;
  }

  bool ready() override {
    if (next_reasons_.valid()) return has_next_reasons();
    std::uint64_t version = version_;
    const auto more = catalogue_.events(*view_.kind, version, 1);
    return !more || !more->empty() || steady_nanoseconds() >= options_.until || !options_.allowed();
  }

  /// Counts the changes of the kind, whatever the selector says.
  bool overflows() const override {
    std::uint64_t version = version_;
    for (std::size_t bytes = 0; bytes <= options_.buffer_bytes;) {
      const auto more = catalogue_.events(*view_.kind, version, kEventsAtOnce);
      if (!more || more->empty()) return !more;
      for (const WatchCache::Event& each : *more)
        bytes += (each.after ? each.after : each.before).size();
    }
    return true;
  }

 private:
  bool has_next_reasons() const {
    return next_reasons_.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  }

  /// One evaluation serves all events up to its start. If it fails, the engine's reasons stand.
  void update_reasons(const WatchCache::Event& event) {
    const bool shows_wait = view_.table && event.after.gang && event.after.gang->waits();
    if (shows_wait && event.version >= first_unjudged_ && view_.selector.matches(event.after)) {
      first_unjudged_ = catalogue_.mark().seq + 1;
      const auto answer = std::make_shared<std::promise<Summaries>>();
      next_reasons_ = answer->get_future();
      options_.judge([answer](api::Answer<Summaries> reasons) {
        answer->set_value(std::move(reasons).value_or(Summaries()));
      });
    }
    if (next_reasons_.valid() && has_next_reasons()) view_.reasons = next_reasons_.get();
  }

  static std::string head_of_line(const char* type) {
    return R"({"type":")" + std::string(type) + R"(","object":)";
  }
  static std::string line(const char* type, const std::string& object) {
    return head_of_line(type) + object + "}\n";
  }

  std::string bookmark(const std::string& more) const {
    return line("BOOKMARK", R"({"apiVersion":)" + live::json_string(view_.api_version) +
                                R"(,"kind":")" + view_.kind->kind +
                                R"(","metadata":{"resourceVersion":")" + std::to_string(version_) +
                                "\"" + more + "}}");
  }

  /// An item that begins or ceases to match comes or goes.
  void write(const WatchCache::Event& event, std::string& out) const {
    const bool was = event.before && view_.selector.matches(event.before);
    const bool is = event.after && view_.selector.matches(event.after);
    if (!was && !is) return;
    const api::Item& item = is ? event.after : event.before;
    out += head_of_line(!is ? "DELETED" : was ? "MODIFIED" : "ADDED");
    if (view_.table || event.version == 0) {
      out += view_.text(item, event.version);
    } else {
      options_.texts->append(item, view_.api_version, event.version, is, out);
    }
    out += "}\n";
  }

  View view_;
  const WatchCache& catalogue_;
  WatchOptions options_;
  std::atomic<std::uint64_t> version_;  // of the last event that was taken
  std::deque<WatchCache::Event> events_;
  std::uint64_t first_unjudged_ = 0;
  std::future<Summaries> next_reasons_;
};

}  // namespace

std::string View::text(const api::Item& item, std::uint64_t version) const {
  if (!table) return item.text(api_version, version);
  return table_head(*kind) + row_of(*this, item, version) +
         list_end(std::max(version, item.version()));
}

std::shared_ptr<http::Stream> list_stream(View view, WatchCache::Page page, std::uint64_t limit) {
  return std::make_shared<ListStream>(std::move(view), std::move(page), limit);
}

bool read_continue_token(const std::string& token, WatchCache::Range& range) {
  const std::size_t first = token.find('_'), second = token.find('_', first + 1);
  range.version = number_of(token.substr(0, first)).value_or(0);
  if (range.version == 0 || second == std::string::npos) return false;
  range.after =
      WatchCache::position(token.substr(first + 1, second - first - 1), token.substr(second + 1));
  return true;
}

std::shared_ptr<http::Stream> watch_stream(View view, const WatchCache& catalogue,
                                           WatchOptions options) {
  return std::make_shared<WatchStream>(std::move(view), catalogue, std::move(options));
}

std::unexpected<api::ApiError> expired(std::uint64_t version) {
  return api::refuse(410, "the server does not have the changes after resourceVersion " +
                              std::to_string(version) + ": list again");
}

}  // namespace tessera::server
