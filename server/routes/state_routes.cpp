// SPDX-License-Identifier: Apache-2.0
#include "server/routes/state_routes.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>

#include "ingest/fields/timestamp.h"
#include "model/codec/record_text.h"
#include "output/json/json_text.h"
#include "output/json/use_json.h"
#include "server/api/item_table.h"
#include "server/http/clocks.h"
#include "server/scheduler/row_bodies.h"
#include "server/views/survey.h"
#include "topology/text/wording.h"

namespace tessera::server {
namespace {

constexpr const char* kJsonLines = "application/jsonl";
constexpr std::size_t kLinesAtOnce = 256 * std::size_t{1024};  // bytes

/// Calls a function for each piece, until that gives none.
class PieceStream : public http::Stream {
 public:
  explicit PieceStream(std::function<void(std::string&)> piece) : piece_(std::move(piece)) {}
  State next(std::string& out) override {
    piece_(out);
    return out.empty() ? State::kEnds : State::kMore;
  }

 private:
  std::function<void(std::string&)> piece_;
};

http::Response lines_response(std::function<void(std::string&)> piece) {
  return {.content_type = kJsonLines, .stream = std::make_shared<PieceStream>(std::move(piece))};
}

/// `render` gets the rows on the listener's thread.
void ask_for_rows(const Call& call, std::uint64_t from, std::size_t most,
                  std::function<http::Response(const Rows&)> render) {
  call.service.rows(
      from, most, [respond = call.respond, render = std::move(render)](Result<Rows> rows) {
        respond([render, rows = std::move(rows)] {
          if (rows) return render(*rows);
          const bool damaged = rows.error().code == ErrorCode::kInternal;
          return error_response(
              {damaged ? 500 : 503, rows.error().message, damaged ? "StoreDamaged" : ""});
        });
      });
}

}  // namespace

Routed read_statez(Call& call) {
  const bool settled = call.service.settled();  // first: then the mark is at least as new
  const WatchCache::Mark mark = call.service.catalogue().mark();
  const std::string replica = call.replica.role.empty()
                                  ? ""
                                  : R"(,"role":)" + live::json_string(call.replica.role) +
                                        R"(,"leader":)" + live::json_string(call.replica.leader);
  call.answer({200, R"({"seq":)" + std::to_string(mark.seq) + R"(,"settled":)" +
                        (settled ? "true" : "false") + R"(,"hash":")" + hash_text(mark.hash) +
                        "\"" + replica + "}\n"});
  return {};
}

Routed read_metrics(Call& call) {
  call.service.metrics([respond = call.respond](std::function<std::string()> text) {
    respond([text = std::move(text)] {
      return http::Response{200, text(), "text/plain; version=0.0.4; charset=utf-8"};
    });
  });
  return {};
}

Routed read_usage(Call& call) {
  const auto state = std::make_shared<ClusterState>(call.service.catalogue().state(false));
  // If the survey is too busy, the reasons of the live engine stand.
  const auto answer = [state, respond = call.respond](api::Answer<Summaries> judged) {
    respond([state, reasons = std::move(judged).value_or(Summaries())] {
      return http::Response{200, usage_list_text(queue_usage(*state, reasons)) + "\n"};
    });
  };
  any_waits(*state) ? call.service.judge(answer) : answer(Summaries());
  return {};
}

Routed read_recent_use(Call& call) {
  const auto shares = core::shares_at(*call.service.catalogue().use(), wall_time());
  nlohmann::ordered_json list = output::recent_use_json(shares);
  list["warnings"] = fair_use_warnings(*call.service.catalogue().mark().basis);
  call.answer({200, output::json_line(list)});
  return {};
}

Routed read_ledger(Call& call) {
  const ClusterState state = call.service.catalogue().state(false);
  core::UseRecord record = state.use->record();
  for (const live::GangPtr& gang : state.gangs) {
    if (gang->starts_at != INT64_MIN) record.holders.push_back(gang->workload->key());
  }
  call.answer({200, core::text_of_value(record)});
  return {};
}

Routed read_dump(Call& call) {
  call.answer(lines_response(
      [items = call.service.catalogue().all(), next = std::size_t{0}](std::string& out) mutable {
        while (next < items.size() && out.size() < kLinesAtOnce) out += items[next++].text() + "\n";
      }));
  return {};
}

Routed read_setup(Call& call) {
  const auto basis = call.service.catalogue().mark().basis;
  call.answer({200, basis->setup.row_body(*basis->settings) + "\n"});
  return {};
}

Routed read_journal(Call& call) {
  constexpr std::uint64_t kMostRows = 10'000;
  const auto from = call.number("from"), limit = call.number("limit");
  if (!from || !limit) return std::unexpected(from ? limit.error() : from.error());
  ask_for_rows(call, *from, *limit == 0 ? kMostRows : std::min(*limit, kMostRows),
               [](const Rows& rows) {
                 http::Response out{200, "", kJsonLines};
                 for (const Row& row : rows) append_line(row, out.body);
                 return out;
               });
  return {};
}

Routed read_snapshot(Call& call) {
  call.service.snapshot([respond = call.respond](std::shared_ptr<Snapshot> snapshot) {
    respond([snapshot = std::move(snapshot)] {
      if (!snapshot)
        return error_response({503, "the journal cannot be written, so the state is not durable"});
      return lines_response([snapshot](std::string& out) {
        for (const Row& row : snapshot->next(kLinesAtOnce)) append_line(row, out);
      });
    });
  });
  return {};
}

Routed preview_drain(Call& call) {
  constexpr std::size_t kLargestBody = std::size_t{4} << 20;
  if (call.request.body.size() > kLargestBody)
    return api::refuse(413, "the request is larger than 4 MiB");
  const api::Json body = api::json_of(call.request.body);
  const api::Json& objects = api::at(body, "objects");
  const api::Json& evict = api::at(body, "evict");
  if (!objects.is_array() ||
      !std::all_of(objects.begin(), objects.end(), std::mem_fn(&api::Json::is_string)))
    return api::refuse(400, "objects: expected a list of names of nodes or domains");
  if (!evict.is_null() && !evict.is_boolean())
    return api::refuse(400, "evict: expected true or false");
  call.service.preview_drain(
      {objects.get<std::vector<std::string>>(), evict == true},
      [respond = call.respond](api::Answer<std::string> text) {
        respond([text = std::move(text)] {
          return text ? http::Response{200, *text} : error_response(text.error());
        });
      });
  return {};
}

Routed read_decision(Call& call, std::string_view seq) {
  const std::uint64_t number = number_of(seq).value_or(0);
  if (number == 0)
    return api::refuse(400, "a decision has a number, from 1: the resourceVersion of its Workload");
  ask_for_rows(call, number, 1, [number](const Rows& rows) {
    const std::string named = "row " + std::to_string(number);
    if (rows.empty()) return error_response({404, "there is no " + named + " yet"});
    if (rows[0].seq != number)
      return error_response({410, named + " is older than store.retainJournal"});
    if (!holds_gang(rows[0]))
      return error_response({404, named + " is no decision, but " + rows[0].kind});
    const api::Item item{
        nullptr, std::make_shared<core::WorkloadState>(read_gang_row(rows[0].body).value())};
    return http::Response{
        200, R"({"apiVersion":"tessera.dev/v1alpha1","kind":"Decision","seq":)" +
                 std::to_string(number) + R"(,"cycle":)" + std::to_string(rows[0].cycle) +
                 R"(,"time":")" + ingest::timestamp_text(rows[0].time) + R"(","result":")" +
                 api::state_of(*item.gang) + R"(","workload":)" + item.text() + "}\n"};
  });
  return {};
}

}  // namespace tessera::server
