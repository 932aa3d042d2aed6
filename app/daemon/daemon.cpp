// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/daemon.h"

#include <sys/resource.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <mutex>
#include <utility>

#include "app/daemon/certificate_watch.h"
#include "app/daemon/stop_watchdog.h"
#include "server/http/clocks.h"
#include "server/http/peer.h"
#include "server/http/poster.h"
#include "server/routes/router.h"
#include "server/service/log.h"

namespace tessera::server {
namespace {

sigset_t our_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int each : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&set, each);
  return set;
}

void allow_many_files() {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

class Daemon {
 public:
  Daemon(ServeFlags flags, ServerConfig config)
      : flags_(std::move(flags)), config_(std::move(config)) {}

  /// The lock comes first, so that a second server names the first, and not a port.
  Result<void> start(const TestHooks& hooks) {
    for (Router* each : {&api_, &metrics_}) each->watch(hooks.service.liveness);
    if (config_.cluster) {
      connector_.emplace();
      for (Router* each : {&api_, &metrics_})
        each->follow_cluster([this] { return connector_->status(); });
    }
    take_config();
    JournalOptions journal_options = hooks.store;
    if (config_.cluster) journal_options.page_bytes = 16'384;
    auto store = Journal::open(config_.settings.data_dir, journal_options);
    if (!store && sets_aside(store.error()))
      store = Journal::open(config_.settings.data_dir, journal_options);
    if (!store) return fail(store.error());
    if (Result<void> listening = listen(); !listening) return listening;
    ServiceOptions options = hooks.service;
    options.version = TESSERA_VERSION;
    options.allows_load_test = flags_.allow_loadtest;
    options.drops_effects = flags_.drop_effects;
    options.courier = [this](auto body, auto done) {
      poster_.post(std::move(body), std::move(done));
    };
    options.on_change = [this] {
      for (const auto& each : listeners_) each->wake_streams();
    };
    if (connector_) options.on_commit = [this](Commit& commit) { connector_->take(commit); };
    const auto start_with = [&](std::unique_ptr<Journal> journal) {
      return Service::start(std::move(journal), config_.setup, config_.settings, options);
    };
    auto service = start_with(*std::move(store));
    if (!service && sets_aside(service.error()))
      service = Journal::open(config_.settings.data_dir, journal_options).and_then(start_with);
    if (!service) return fail(service.error());
    service_ = *std::move(service);
    if (connector_)
      connector_->start(*config_.cluster, config_.settings, *service_, options.liveness);
    for (Router* each : {&api_, &metrics_}) each->serve(service_.get());
    write_log(LogLevel::kInfo,
              "ready at " + std::string(config_.tls.certificate.empty() ? "http://" : "https://") +
                  config_.settings.address + ", profile " + config_.setup.profile + ", data in " +
                  config_.settings.data_dir +
                  (config_.settings.tokens_file.empty()
                       ? "; no tokens: it serves " + http::trusted_peers()
                       : ""));
    sd_notify(0, "READY=1");
    return {};
  }

  bool deposed() const { return connector_ && connector_->deposed(); }

  /// Until a signal comes, the Lease is lost, or the disk is full and the configuration says Exit.
  void run() {
    const sigset_t signals = our_signals();
    const timespec pause{0, 200'000'000};
    std::uint64_t watchdog = 0;  // microseconds
    sd_watchdog_enabled(0, &watchdog);
    std::int64_t next_ping = 0;
    CertificateWatch certificates(config_.tls);
    while (!deposed() &&
           (service_->writable() || config_.settings.on_disk_full != config::OnDiskFull::kExit)) {
      const int signal = sigtimedwait(&signals, nullptr, &pause);
      if (signal == SIGTERM || signal == SIGINT) return;
      if (signal == SIGHUP) reload();
      if (const std::optional<http::Tls> renewed = certificates.poll(config_.settings)) {
        for (const auto& each : listeners_) each->renew(*renewed);
        write_log(LogLevel::kInfo, "the renewed certificate is in use");
      }
      for (const auto& each : listeners_) each->sweep();
      if (watchdog == 0 || steady_nanoseconds() < next_ping) continue;
      next_ping = steady_nanoseconds() + static_cast<std::int64_t>(watchdog) * 1000 / 4;
      // An empty write passes intake and journal, so it hangs if they do.
      service_->write({}, 0, [](const Results&) { sd_notify(0, "WATCHDOG=1"); });
    }
  }

  /// False: not all is durable.
  bool stop() {
    sd_notify(0, "STOPPING=1");
    for (Router* each : {&api_, &metrics_}) each->serve(nullptr);
    poster_.stop();
    if (connector_) connector_->stop();
    const bool whole = !service_ || service_->stop();
    for (const auto& done : reloads_) done(fail(ErrorCode::kConflict, "the server stops"));
    listeners_.clear();
    service_ = nullptr;
    return whole;
  }

 private:
  /// A replica in a cluster needs nothing from its journal. Returns true if the journal was damaged
  /// and is out of the way now.
  bool sets_aside(const Error& error) const {
    if (!config_.cluster || error.code != ErrorCode::kInternal) return false;
    const Result<std::string> folder = Journal::set_aside(config_.settings.data_dir);
    write_log(LogLevel::kWarning,
              folder ? "the journal is moved to " + *folder +
                           ", and this replica starts empty. The fault was: " + error.text()
                     : folder.error().text());
    return folder.has_value();
  }

  void take_config() {
    configure_log(config_.settings.log_level, config_.settings.log_format);
    for (const std::string& each : config_.warnings) write_log(LogLevel::kWarning, each);
    for (Router* each : {&api_, &metrics_}) each->configure(config_.settings, config_.tokens);
    poster_.aim(config_.settings.effects_url, config_.settings.effects_timeout);
  }

  Result<void> listen() {
    const auto add = [&](const std::optional<http::Address>& address, bool tls,
                         Router& router) -> Result<void> {
      if (!address) return {};
      http::ListenerOptions options{&address == &config_.address ? 2U : 1U,
                                    static_cast<unsigned>(config_.settings.max_connections),
                                    config_.settings.request_timeout,
                                    tls ? config_.tls : http::Tls(), &router == &metrics_};
      options.threads = std::min(options.threads, options.connections);
      return http::Listener::start(*address, std::move(options), router).transform([&](auto made) {
        listeners_.push_back(std::move(made));
      });
    };
    return add(config_.address, true, api_)
        .and_then([&] { return add(config_.socket, false, api_); })
        .and_then([&] { return add(config_.metrics_address, !metrics_are_open(), metrics_); });
  }

  bool metrics_are_open() const {
    return flags_.uses_cluster() || !config_.metrics_address || config_.metrics_address->is_local();
  }

  void ask_for_reload(std::function<void(Result<Reloaded>)> done) {
    const std::lock_guard lock(mutex_);
    reloads_.push_back(std::move(done));
    kill(getpid(), SIGHUP);
  }

  void reload() {
    std::vector<std::function<void(Result<Reloaded>)>> asked;
    {
      const std::lock_guard lock(mutex_);
      asked.swap(reloads_);
    }
    sd_notify(
        0, ("RELOADING=1\nMONOTONIC_USEC=" + std::to_string(steady_nanoseconds() / 1000)).c_str());
    ServerConfig next = read_server_config(flags_, &config_.settings);
    Result<Reloaded> result = Reloaded{next.setup.profile, next.warnings};
    for (const Error& each : next.errors) write_log(LogLevel::kError, each.text());
    if (next.errors.empty()) {
      config_ = std::move(next);
      take_config();
      service_->reload(config_.setup, config_.settings);
    } else {
      result = fail(next.errors[0]);
      service_->note_refused_reload();
    }
    write_log(result ? LogLevel::kInfo : LogLevel::kError,
              result ? "the configuration is reloaded" : "the old configuration stays");
    sd_notify(0, "READY=1");
    for (const auto& done : asked) done(result);
  }

  const ServeFlags flags_;
  ServerConfig config_;
  Router api_{[this](auto done) { ask_for_reload(std::move(done)); }};
  Router metrics_{nullptr, true, metrics_are_open()};
  http::Poster poster_;
  std::optional<kubernetes::ClusterLink> connector_;
  std::vector<std::unique_ptr<http::Listener>> listeners_;
  std::unique_ptr<Service> service_;
  std::mutex mutex_;
  std::vector<std::function<void(Result<Reloaded>)>> reloads_;  // of clients that wait
};

}  // namespace

app::Exit exit_of(const Error& error) {
  switch (error.code) {
    case ErrorCode::kConflict:
      return app::Exit::kConflict;
    case ErrorCode::kNotFound:
      return app::Exit::kNotFound;
    case ErrorCode::kInternal:
      return app::Exit::kStoreDamaged;
    case ErrorCode::kNoRoom:
      return app::Exit::kInternal;
    default:
      return app::Exit::kInvalid;
  }
}

app::Exit serve(const ServeFlags& flags, ServerConfig config, const TestHooks& hooks) {
  const sigset_t signals = our_signals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  allow_many_files();
  // Kubernetes sends SIGKILL after 30 seconds.
  StopWatchdog watchdog(hooks.service.liveness, config.settings.liveness_timeout,
                        25 * config::kNanosPerSecond);
  Daemon daemon(flags, std::move(config));
  const Result<void> started = daemon.start(hooks);
  if (started) daemon.run();
  watchdog.note_stop();
  const bool whole = daemon.stop();
  if (!started) {
    write_log(LogLevel::kError, started.error().text());
    return exit_of(started.error());
  }
  write_log(
      whole ? LogLevel::kInfo : LogLevel::kError,
      whole ? "stopped"
            : "stopped; the last changes may not be in the journal, and no client was told that "
              "they are");
  if (daemon.deposed()) return app::Exit::kConflict;
  return whole ? app::Exit::kDone : app::Exit::kInternal;
}

}  // namespace tessera::server
