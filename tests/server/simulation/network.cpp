// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/network.h"

#include <algorithm>

namespace tessera::simulation {

namespace {

/// Returns the pod unchanged. A leading zero makes its version look new to the connector.
Answer pretend_fence(FakeApiServer& server, const Request& request) {
  Json pod = server.get("pods", Target(request.path).name);
  if (pod.is_null()) return {404};
  pod["metadata"]["resourceVersion"] = "0" + text(pod, {"metadata", "resourceVersion"});
  return {200, pod.dump()};
}

void raise_budget(std::string& event) {
  constexpr std::string_view kKey = R"("disruptionsAllowed":)";
  if (const std::size_t at = event.find(kKey); at != std::string::npos)
    event.insert(at + kKey.size(), "10");
}

/// The Gang is stored with another value than the one that was written.
void change_racks(std::string& body) {
  constexpr std::string_view kKey = R"("racks":)";
  if (const std::size_t at = body.find(kKey); at != std::string::npos)
    body.insert(at + kKey.size(), "9");
}

}  // namespace

void hide(std::string_view key, std::string& text) {
  for (std::size_t at = 0; (at = text.find(key, at)) != std::string::npos;) text[at + 1] = 'x';
}

void Network::report(int guarantee, const std::string& violation) {
  fail("guarantee " + std::to_string(guarantee) + ": " + violation);
}

void Network::fail(const std::string& violation) {
  note("VIOLATION " + violation);
  if (findings.violation.empty()) findings.violation = violation;
}

void Network::pass(const Verdict& verdict) {
  if (verdict.cap < 100) note("EXEMPT " + std::string(verdict.reason));
  ++findings.verdicts[verdict];
}

bool Connection::fails(std::int64_t chance, std::int64_t duration) {
  if (!loop_.percent(chance)) return false;
  network_.lag.add_fault(duration);
  return true;
}

void Network::deliver_late_requests() {
  for (auto& each : std::exchange(late_requests, {})) loop.after(0, std::move(each));
}

std::uint64_t Connection::send(Request request, std::function<void(Answer)> done) {
  const std::uint64_t id = ++last_id_;
  open_[id] = std::move(done);
  if (own_lease_ && request.verb == "get") return answer_after(0, id, *own_lease_), id;

  answer_after(request.timeout, id, {0, "", "timeout"});
  const std::int64_t late_rate =
      network_.rates.late + (request.resource.starts_with("pods") && !request.body.empty()
                                 ? network_.rates.late_to_pod
                                 : 0);
  std::int64_t delay = std::max<std::int64_t>(0, stalled_until_ - loop_.now()) + latency();
  if (request.verb == "list" && request.resource == "pods" && network_.page_time > 0) {
    delay += network_.page_time;
    network_.lag.add_fault(delay);
  }
  const auto arrive = [this, id, sent = loop_.now(),
                       pending = std::make_shared<std::optional<Request>>(std::move(request))] {
    if (const auto taken = std::exchange(*pending, std::nullopt)) deliver(id, *taken, sent);
  };
  if (fails(late_rate, 40 * kSecond)) {
    answer_after(loop_.between(0, 20 * kSecond), id, {0, "", "connection reset"});
    delay += loop_.between(0, 40 * kSecond);
    network_.late_requests.emplace_back(arrive);
  }
  loop_.after(delay, arrive);
  return id;
}

void Connection::deliver(std::uint64_t id, const Request& request, std::int64_t sent) {
  if (request.verb == "watch") return open_watch(id, request);
  if (loop_.percent(network_.rates.repeated)) serve(request, sent);
  Answer answer = serve(request, sent);
  if (fails(network_.rates.lost_response)) answer = {0, "", "connection reset"};
  answer_after(latency(), id, std::move(answer));
}

std::optional<Answer> Connection::refusal(const Request& request) {
  if (fails(network_.rates.refused))
    return loop_.percent(50) ? Answer{429, "", "too many requests", kSecond}
                             : Answer{500, "", "internal error"};
  if (network_.denies_releases &&
      (request.resource == "pods" || request.resource == "pods/binding") && !request.body.empty()) {
    network_.denied_release = loop_.now();
    return Answer{422, "", "denied by a change freeze"};
  }
  return network_.intercept ? network_.intercept(request) : std::nullopt;
}

Answer Connection::serve(Request request, std::int64_t sent) {
  const std::optional<Answer> refused = refusal(request);
  if (refused && network_.refusals_are_faults) network_.lag.add_fault(0);
  if (request.verb == "get" && request.resource == "pods") ++network_.pod_reads;
  if (network_.bug == PlantedBug::kRewritesGangs) change_racks(request.body);
  const bool skips_fence = network_.bug == PlantedBug::kNoFence &&
                           request.body.find("tessera.dev/term") != std::string::npos;
  if (network_.bug == PlantedBug::kKeepsRequests && request.verb == "delete" &&
      request.resource.starts_with("provisioningrequests"))
    request.path += "?dryRun=All";
  network_.serves_replica = true;
  network_.sent = sent;
  network_.client = process_.identity();
  network_.serves_deletion = request.verb == "delete";
  Answer answer = refused       ? *refused
                  : skips_fence ? pretend_fence(network_.server, request)
                                : network_.server.handle(request);
  network_.serves_replica = false;
  network_.note(process_.identity() + " " + request.verb + " " + request.path + " " +
                std::to_string(answer.code) + " " + request.body);
  if (network_.bug == PlantedBug::kNoVolumeAffinity && request.resource == "persistentvolumes")
    hide("nodeAffinity", answer.body);
  if (request.body.empty()) return answer;
  if (!request.resource.starts_with("leases")) ++network_.workload_writes;
  if (network_.bug == PlantedBug::kNoConfirmation && request.resource.starts_with("leases"))
    own_lease_ = answer.ok() ? std::optional(answer) : std::nullopt;
  return answer;
}

void Connection::open_watch(std::uint64_t id, const Request& request) {
  if (const auto refused = refusal(request)) {
    if (network_.refusals_are_faults) network_.lag.add_fault(0);
    return answer_after(latency(), id, *refused);
  }
  network_.note(process_.identity() + " watch " + request.path);
  struct Stream {
    std::function<void(std::string_view)> pieces;
    std::int64_t last_delivery = 0;
    bool open = true;
  };
  const auto stream = std::make_shared<Stream>(Stream{request.pieces});
  const auto next_delay = [this, stream, of_pods = request.resource == "pods"] {
    const bool stands_by = text(network_.server.get("leases", "tessera"),
                                {"spec", "holderIdentity"}) != process_.identity();
    const std::int64_t usual =
        of_pods ? network_.pod_lag + (stands_by ? network_.standby_lag : 0) : 0;
    const std::int64_t lag =
        fails(network_.rates.lagging_watch, 15 * kSecond) ? loop_.between(0, 15 * kSecond) : usual;
    stream->last_delivery = std::max(stream->last_delivery, loop_.now() + latency() + lag);
    return stream->last_delivery - loop_.now();
  };
  const auto send_line = [=, this](std::string line) {
    if (network_.bug == PlantedBug::kWholeBudget) raise_budget(line);
    stream->open = stream->open && open_.contains(id) && !network_.silent_watches;
    if (!stream->open) return false;
    stream->open = !fails(network_.rates.broken_watch);
    loop_.after(next_delay(),
                [this, id, stream, bytes = stream->open ? line : line.substr(0, line.size() / 2)] {
                  if (open_.contains(id)) stream->pieces(bytes);
                });
    if (!stream->open) answer_after(next_delay(), id, {0, "", "connection reset"});
    return stream->open;
  };
  const std::int64_t duration = std::stoll(Target(request.path).query["timeoutSeconds"]) * kSecond;
  // Long watches get no bookmark, so that a compaction still ends them with 410.
  const bool is_short = duration < 10 * kSecond;
  if (is_short && network_.bug == PlantedBug::kEarlyBookmark) {
    send_line(network_.server.bookmark());
    stream->last_delivery += kSecond;
  }
  network_.server.watch(request, send_line);
  if (is_short && network_.sends_bookmarks)
    loop_.after(duration - 2 * kSecond, [=, this] { send_line(network_.server.bookmark()); });
  loop_.after(duration, [=, this] {
    if (std::exchange(stream->open, false) && !network_.silent_watches)
      answer_after(next_delay(), id, {200});
  });
}

void Connection::answer_after(std::int64_t delay, std::uint64_t id, Answer answer) {
  loop_.after(delay, [this, id, answer = std::move(answer)]() mutable {
    if (const auto done = open_.extract(id)) done.mapped()(std::move(answer));
  });
}

}  // namespace tessera::simulation
