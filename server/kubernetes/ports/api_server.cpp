// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/ports/api_server.h"

#include <algorithm>
#include <future>

#include "server/objects/canonical_text.h"
#include "topology/nodes/integer.h"

namespace tessera::kubernetes {
namespace {

std::string method_of(const std::string& verb) {
  return verb == "create"   ? "POST"
         : verb == "update" ? "PUT"
         : verb == "patch"  ? "PATCH"
         : verb == "delete" ? "DELETE"
                            : "GET";
}

Answer answer_of(Result<http::Response> response) {
  constexpr std::int64_t kLongestWait = 600;  // seconds
  if (!response) return {0, "", response.error().message};
  Answer answer{response->code, std::move(response->body)};
  if (answer.ok()) return answer;
  if (reader::Document status; live::read_shallow(answer.body, status)) {
    answer.message = status.root()["message"].text();
    for (reader::Value cause = status.root()["details"]["causes"].first(); cause;
         cause = cause.next()) {
      if (cause["reason"].text() == "DisruptionBudget") answer.violates_budget = true;
    }
  }
  if (answer.message.empty()) answer.message = "the answer was " + std::to_string(answer.code);
  const std::int64_t seconds = topology::parse_integer(response->header("Retry-After")).value_or(0);
  answer.retry_after = std::clamp<std::int64_t>(seconds, 0, kLongestWait) * kSecond;
  return answer;
}

}  // namespace

std::uint64_t ApiServer::send(Request request, std::function<void(Answer)> done) {
  auto hear = [this, verb = request.verb, resource = request.resource,
               done = std::move(done)](Result<http::Response> response) {
    Answer answer = answer_of(std::move(response));
    if (answer.code == 401) credentials_->expire();
    if (observer_) observer_(verb, resource, answer);
    done(std::move(answer));
  };
  const Lane lane = request.lane;
  auto prepare = [this, request = std::move(request)]() mutable {
    return credentials_->get().transform([&](const Credentials::Current& current) {
      http::Exchange out{method_of(request.verb),  credentials_->server() + request.path,
                         std::move(request.body),  {"Accept: " + request.accept, "Expect:"},
                         request.timeout,          current.channel,
                         std::move(request.pieces)};
      out.accepts_gzip = request.verb == "list" && credentials_->allows_compression();
      if (!out.body.empty()) out.headers.push_back("Content-Type: " + request.content_type);
      if (!current.token.empty()) out.headers.push_back("Authorization: Bearer " + current.token);
      return out;
    });
  };
  return transport_.send(lane, std::move(prepare), std::move(hear));
}

Answer ApiServer::call(Request request) {
  auto promise = std::make_shared<std::promise<Answer>>();
  std::future<Answer> answer = promise->get_future();
  send(std::move(request),
       [kept = std::move(promise)](Answer got) { kept->set_value(std::move(got)); });
  try {
    return answer.get();
  } catch (const std::future_error&) {
    return {0, "", "the client has stopped"};
  }
}

}  // namespace tessera::kubernetes
