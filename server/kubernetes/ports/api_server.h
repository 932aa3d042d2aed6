// SPDX-License-Identifier: Apache-2.0
// ApiServer: sends requests to the Kubernetes API server, each once.
//
// Any thread may call. Callbacks run on its own thread. Times are nanoseconds.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/ports/credentials.h"

namespace tessera::kubernetes {

class ApiServer final : public ApiClient {
 public:
  using Observer =
      std::function<void(const std::string& verb, const std::string& resource, const Answer&)>;

  /// At most `most` requests are in flight. `observer` hears of each answer.
  ApiServer(std::shared_ptr<Credentials> credentials, std::size_t most, Observer observer = {})
      : credentials_(std::move(credentials)), observer_(std::move(observer)), transport_(most) {}

  using ApiClient::send;
  std::uint64_t send(Request request, std::function<void(Answer)> done) override;
  Answer call(Request request) override;
  void cancel(std::uint64_t number) override { transport_.cancel(number); }
  void stop() override { transport_.stop(); }

 private:
  std::shared_ptr<Credentials> credentials_;
  Observer observer_;
  http::Transport transport_;
};

}  // namespace tessera::kubernetes
