// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/cluster_link.h"

#include <mutex>

#include "server/kubernetes/connector.h"
#include "server/kubernetes/ports/actors.h"
#include "server/kubernetes/ports/api_server.h"
#include "server/kubernetes/ports/resource.h"
#include "server/service/log.h"
#include "server/service/service.h"

namespace tessera::kubernetes {

/// Logs a missing permission once, and any other kind of failure once a minute. Any thread.
class FailureLog {
 public:
  void note(const std::string& verb, const std::string& resource, const Answer& answer) {
    const bool is_routine =
        answer.code == 409 || answer.code == 410 ||
        (answer.code == 404 && verb != "list" && !resource.starts_with("leases")) ||
        (answer.code == 404 && verb == "get");
    if (answer.ok() || is_routine) return;
    const bool of_server = answer.code == 0 || answer.code == 401 || answer.code >= 500;
    const std::string what = verb + " " + resource;
    const std::lock_guard lock(mutex_);
    std::int64_t& quiet_until = quiet_[std::to_string(answer.code) + (of_server ? "" : what)];
    if (steady_nanoseconds() < quiet_until) return;
    quiet_until =
        answer.code == 403 && !answer.rejected() ? INT64_MAX : steady_nanoseconds() + 60 * kSecond;
    server::write_log(server::LogLevel::kWarning,
                      "cannot " + what + ": " + answer.message +
                          (answer.code == 404 && resource == gang_resource().name()
                               ? " (install the CustomResourceDefinition of the Helm chart)"
                               : ""));
  }

 private:
  std::mutex mutex_;
  std::map<std::string, std::int64_t> quiet_;
};

class ClusterLink::Parts : public SchedulerPort {
 public:
  Parts(const Access& access, const config::ServerSettings& settings, server::Service& service,
        std::shared_ptr<server::Liveness> liveness)
      : service_(service),
        liveness_(std::move(liveness)),
        liveness_timeout_(settings.liveness_timeout),
        credentials_(std::make_shared<Credentials>(access)),
        api_(credentials_, static_cast<std::size_t>(settings.max_requests_in_flight), observer()),
        lease_api_(credentials_, 1, observer()),
        connector_({actors_, api_, lease_api_, *this, service.meters()}, settings) {}

  Connector& connector() { return connector_; }

  std::vector<api::Item> recovered() override { return service_.catalogue().all(); }
  std::shared_ptr<const server::Basis> basis() override {
    return service_.catalogue().mark().basis;
  }
  std::string trouble() override {
    if (const char* stall = liveness_->stalled(liveness_timeout_)) return stall;
    return service_.writable() ? "" : "the journal cannot be written";
  }
  void write(std::vector<api::Write> writes, std::size_t bytes,
             std::function<void(server::Results)> done) override {
    service_.write(std::move(writes), bytes, std::move(done));
  }
  void order(std::vector<core::Order> orders, std::optional<server::Visibility> lead,
             std::function<void(bool)> done) override {
    service_.order(std::move(orders), std::move(lead), std::move(done));
  }
  void summarize(std::set<std::string> keys, std::function<void(Texts)> done) override {
    service_.summarize(std::move(keys), [done = std::move(done)](const api::Answer<Texts>& texts) {
      done(texts.value_or(Texts()));
    });
  }

 private:
  ApiServer::Observer observer() {
    return [this](const std::string& verb, const std::string& resource, const Answer& answer) {
      service_.meters().count_request(verb, answer.code);
      failures_.note(verb, resource, answer);
    };
  }

  server::Service& service_;
  const std::shared_ptr<server::Liveness> liveness_;
  const std::int64_t liveness_timeout_;
  FailureLog failures_;
  Actors actors_{liveness_};
  const std::shared_ptr<Credentials> credentials_;
  ApiServer api_, lease_api_;
  Connector connector_;
};

ClusterLink::ClusterLink() = default;
ClusterLink::~ClusterLink() { stop(); }

void ClusterLink::start(const ConnectorConfig& config, const config::ServerSettings& settings,
                        server::Service& service, std::shared_ptr<server::Liveness> liveness) {
  parts_ = std::make_unique<Parts>(config.access, settings, service, std::move(liveness));
  started_ = true;
  parts_->connector().start(config.queue_objects);
}

void ClusterLink::take(server::Commit& commit) {
  if (started_) parts_->connector().take(commit);
}

ReplicaStatus ClusterLink::status() const { return parts_->connector().status(); }
bool ClusterLink::deposed() const { return parts_ && parts_->connector().deposed(); }

void ClusterLink::stop() {
  if (started_.exchange(false)) parts_->connector().stop();
}

}  // namespace tessera::kubernetes
