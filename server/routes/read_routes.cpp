// SPDX-License-Identifier: Apache-2.0
#include "server/routes/read_routes.h"

#include <algorithm>
#include <memory>

#include "server/api/holdings.h"
#include "server/http/clocks.h"
#include "server/routes/item_streams.h"

namespace tessera::server {
namespace {

struct ListQuery {
  std::uint64_t limit = 0, version = 0, seconds = 0;
  bool watch = false, bookmarks = false, initial_events = false;
};

api::Answer<ListQuery> query_of(const Call& call) {
  ListQuery out;
  for (const auto& [name, to] :
       {std::pair("limit", &out.limit), std::pair("resourceVersion", &out.version),
        std::pair("timeoutSeconds", &out.seconds)}) {
    const auto read = call.number(name);
    if (!read) return std::unexpected(read.error());
    *to = *read;
  }
  for (const auto& [name, to] :
       {std::pair("watch", &out.watch), std::pair("allowWatchBookmarks", &out.bookmarks),
        std::pair("sendInitialEvents", &out.initial_events)}) {
    const auto read = call.flag(name);
    if (!read) return std::unexpected(read.error());
    *to = *read;
  }
  return out;
}

/// Answers with what `render` makes of the view. A table first learns why its gangs wait.
void show(const Call& call, View view, const std::vector<api::Item>& items,
          std::function<http::Response(View)> render) {
  const auto waits = [](const api::Item& each) { return each.gang && each.gang->waits(); };
  if (!view.table || std::none_of(items.begin(), items.end(), waits))
    return call.answer(render(std::move(view)));
  call.service.judge([respond = call.respond, view = std::move(view),
                      render = std::move(render)](api::Answer<Summaries> reasons) mutable {
    if (!reasons) return respond([error = reasons.error()] { return error_response(error); });
    view.reasons = *std::move(reasons);
    respond([view = std::move(view), render = std::move(render)] { return render(view); });
  });
}

Routed list(const Call& call, View view, const ListQuery& query, WatchCache::Range range) {
  if (call.request.parameter("resourceVersionMatch") == "Exact") range.version = query.version;
  const std::string token = call.request.parameter("continue");
  if (!token.empty() && !read_continue_token(token, range))
    return api::refuse(400, "continue is no token of this server");
  if (query.limit > 0 && !view.selector.filters()) range.most = query.limit + 1;
  auto page = call.service.catalogue().list(*view.kind, range);
  if (!page) return expired(range.version);
  if (page->version < query.version) return expired(query.version);  // of another journal
  const auto kept = std::make_shared<WatchCache::Page>(*std::move(page));
  show(call, std::move(view), kept->items, [kept, limit = query.limit](View shown) {
    return http::Response{.stream = list_stream(std::move(shown), std::move(*kept), limit)};
  });
  return {};
}

Routed watch(const Call& call, View view, const ListQuery& query, WatchCache::Range range,
             const std::shared_ptr<EventTexts>& watches) {
  constexpr std::uint64_t kLongest = 1'000'000'000;  // seconds
  WatchOptions options{{}, query.initial_events, query.bookmarks && !view.table};
  options.texts = watches;
  options.allowed = call.is_known;
  options.judge = std::bind_front(&Service::judge, &call.service);
  if (watches.use_count() - 1 > call.settings.max_watches)
    return api::refuse(429, "too many watches are open (server.limits.maxWatches)");
  if (query.version > 0 && !query.initial_events) {
    range.version = query.version;
    range.most = 0;
  }
  const WatchCache& catalogue = call.service.catalogue();
  auto start = catalogue.list(*view.kind, range);
  if (!start) return expired(query.version);
  options.start = *std::move(start);
  options.buffer_bytes = static_cast<std::size_t>(call.settings.watch_buffer_bytes);
  if (query.seconds > 0)
    options.until =
        steady_nanoseconds() +
        static_cast<std::int64_t>(std::min(query.seconds, kLongest)) * config::kNanosPerSecond;
  call.answer({.stream = watch_stream(std::move(view), catalogue, std::move(options))});
  return {};
}

/// The gang of a Workload, or the only one of a job.
api::Answer<live::GangPtr> gang_of(const Call& call, const Resource& resource,
                                   const api::Item& item) {
  if (item.gang) return item.gang;
  std::vector<live::GangPtr> gangs;
  const auto workloads =
      call.service.catalogue().list(live::workload_kind(), {resource.namespace_name});
  for (const api::Item& each : workloads->items) {
    if (each.gang && each.gang->workload->origin.kind == resource.kind->kind &&
        each.gang->workload->origin.name == resource.name)
      gangs.push_back(each.gang);
  }
  const std::string named = resource.kind->kind + " " + resource.name;
  if (gangs.empty()) return api::refuse(404, named + " has no Workload");
  if (gangs.size() == 1) return gangs[0];
  return api::refuse(409, named + " has " + std::to_string(gangs.size()) +
                              " Workloads: ask for one, such as " + gangs[0]->workload->name);
}

Routed read_part(const Call& call, const Resource& resource, const live::GangPtr& gang) {
  if (resource.part == "assignment") {
    call.answer({200, api::assignment_text(gang, resource.api_version) + "\n"});
    return {};
  }
  if (resource.part == "pods")
    return api::pods_text(*gang).transform([&](const std::string& text) {
      call.answer({200, text + "\n"});
    });
  const bool json = !call.request.accept.starts_with("text/plain");
  call.service.explain(
      gang->workload->key(), json, [json, respond = call.respond](api::Answer<std::string> text) {
        respond([json, text = std::move(text)] {
          return text ? http::Response{200, *text,
                                       json ? "application/json" : "text/plain; charset=utf-8"}
                      : error_response(text.error());
        });
      });
  return {};
}

}  // namespace

Routed read_objects(Call& call, const Resource& resource,
                    const std::shared_ptr<EventTexts>& watches) {
  const http::Request& request = call.request;
  const auto query = query_of(call);
  if (!query) return std::unexpected(query.error());
  View view{resource.kind, resource.api_version};
  view.table = request.accept.find("as=Table") != std::string::npos;
  view.whole_rows = request.parameter("includeObject") == "Object";
  if (resource.name.empty() || (query->watch && resource.part.empty())) {
    auto selector =
        api::Selector::parse(resource.namespace_name, request.parameter("labelSelector"),
                             resource.name.empty() ? request.parameter("fieldSelector")
                                                   : "metadata.name=" + resource.name);
    if (!selector) return std::unexpected(selector.error());
    view.selector = *std::move(selector);
    return query->watch ? watch(call, std::move(view), *query, {resource.namespace_name}, watches)
                        : list(call, std::move(view), *query, {resource.namespace_name});
  }
  const api::Item item =
      call.service.catalogue().find(*resource.kind, resource.namespace_name, resource.name);
  if (!item) return not_found(resource);
  if (!resource.part.empty() && resource.part != "status")
    return gang_of(call, resource, item).and_then([&](const live::GangPtr& gang) {
      return read_part(call, resource, gang);
    });
  show(call, std::move(view), {item}, [item](const View& shown) {
    return http::Response{200, shown.text(item) + "\n"};
  });
  return {};
}

}  // namespace tessera::server
