// SPDX-License-Identifier: Apache-2.0
#include "server/routes/server_config.h"

#include <sys/vfs.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "config/key_table.h"
#include "config/profile_rules.h"
#include "ingest/fields/api_names.h"
#include "ingest/reader/load_settings.h"
#include "server/kubernetes/reading/queue_files.h"
#include "topology/text/nearest.h"

namespace tessera::server {
namespace {

/// systemd joins the folders of a unit with colons.
std::string first_folder(const std::string& folders) {
  return folders.substr(0, folders.find(':'));
}

class ConfigCheck {
 public:
  ConfigCheck(ServerConfig& out, std::string file) : out_(out), file_(std::move(file)) {}

  void keep_what_needs_a_restart(const config::ServerSettings& running) {
    config::Settings before, now;
    before.server = running;
    now.server = settings_;
    config::for_each_key([&](const config::Key& key, const std::string& path) {
      if (!key.needs_restart || !key.copy) return;
      const config::ServerSettings wanted = now.server;
      key.copy({now}, {before});
      if (now.server != wanted) out_.warnings.push_back(path + " changes only with a restart");
    });
    settings_ = now.server;
  }

  void choose_profile(const config::Settings& all, const std::string& named) {
    const std::string name = named.empty() ? all.profile_for().name : named;
    if (std::string note = config::unselected_profiles_note(all); named.empty() && !note.empty())
      out_.warnings.push_back(std::move(note));
    if (!named.empty() && !config::partial_rules(all).empty())
      out_.warnings.emplace_back("profileRules are not used, because --profile is set");
    std::vector<std::string> known;
    for (const config::Profile& each : all.profiles) known.push_back(each.name);
    if (all.find_profile(name) == nullptr)
      report("", "there is no profile \"" + name + "\"" + did_you_mean(name, known));
    out_.setup = Setup::of(all, name);
    if (!named.empty()) out_.setup.drop_partial_rules();
  }

  void read_secrets() {
    if (Result<Tokens> tokens = Tokens::read(settings_.tokens_file)) {
      out_.tokens = *std::move(tokens);
    } else {
      out_.errors.push_back(tokens.error());
    }
    if (settings_.cert_file.empty() && settings_.key_file.empty() &&
        settings_.client_ca_file.empty())
      return;
    if (settings_.cert_file.empty() || settings_.key_file.empty())
      return report("server.tls", "needs both certFile and keyFile");
    const std::size_t errors = out_.errors.size();
    out_.tls = {text_of(settings_.cert_file), text_of(settings_.key_file),
                text_of(settings_.client_ca_file)};
    if (const Result<void> good = out_.tls.check(); !good && errors == out_.errors.size())
      report("server.tls", good.error().message);
  }

  void read_cluster(const ServeFlags& flags, const config::Settings& all) {
    out_.setup.role = settings_.mode == config::ClusterMode::kObserve ? ClusterRole::kObserver
                                                                      : ClusterRole::kStandby;
    kubernetes::ConnectorConfig& cluster = out_.cluster.emplace();
    const Result<kubernetes::Access> access =
        flags.in_cluster ? kubernetes::in_cluster_access()
                         : kubernetes::read_kubeconfig({flags.kubeconfig}, flags.context);
    if (access) {
      cluster.access = *access;
    } else {
      out_.errors.push_back(access.error());
    }
    cluster.queue_objects = kubernetes::read_queue_files(all, out_.errors);
  }

  void check_for_cluster() {
    if (!settings_.effects_url.empty())
      report("effects.url",
             "cannot be used in a Kubernetes cluster, where Tessera starts the pods itself");
    if (settings_.retry_period >= settings_.lease_duration)
      report("kubernetes.leaderElection.retryPeriod", "must be shorter than leaseDuration");
    for (const auto& [field, name] :
         {std::pair("schedulerName", settings_.scheduler_name),
          std::pair("leaderElection.namespace", settings_.lease_namespace),
          std::pair("leaderElection.name", settings_.lease_name)}) {
      for (const std::string& fault : ingest::object_name_faults(name))
        report(std::string("kubernetes.") + field, fault);
    }
    if (settings_.scheduler_name == "default-scheduler")
      report("kubernetes.schedulerName", "must not be the name of kube-scheduler");
  }

  /// In a cluster, probes and Prometheus reach the metrics listener without TLS and tokens.
  void read_addresses(bool in_kubernetes) {
    out_.address = address("server.address", http::Address::of_host(settings_.address));
    if (!settings_.metrics_address.empty())
      out_.metrics_address =
          address("server.metricsAddress", http::Address::of_host(settings_.metrics_address),
                  in_kubernetes);
    const char* runtime = std::getenv("RUNTIME_DIRECTORY");
    if (!settings_.socket.empty() || runtime != nullptr)
      out_.socket = address("server.socket",
                            http::Address::of_socket(settings_.socket.empty()
                                                         ? first_folder(runtime) + "/tessera.sock"
                                                         : settings_.socket));
  }

  /// A folder that does not exist yet is created at the start.
  void check_data_folder() {
    std::error_code unused;
    std::filesystem::path path = std::filesystem::absolute(settings_.data_dir, unused);
    while (!std::filesystem::exists(path, unused) && path.has_relative_path())
      path = path.parent_path();
    if (!std::filesystem::is_directory(path, unused))
      report("store.dataDir", path.string() + " is no folder");
  }

  /// Their locks and their fsync do not keep what SQLite needs.
  void refuse_network_filesystem() {
    static const std::map<std::uint32_t, const char*> kMagics = {
        {0x6969, "NFS"},      {0x517b, "SMB"},        {0xff534d42, "CIFS"},
        {0xfe534d42, "SMB2"}, {0x00c36400, "Ceph"},   {0x0bd00bd0, "Lustre"},
        {0x47504653, "GPFS"}, {0x19830326, "BeeGFS"}, {0x5346414f, "AFS"}};
    struct statfs found = {};
    std::error_code unused;
    std::filesystem::path path = std::filesystem::absolute(settings_.data_dir, unused);
    while (statfs(path.c_str(), &found) != 0 && path.has_relative_path()) path = path.parent_path();
    if (const auto at = kMagics.find(static_cast<std::uint32_t>(found.f_type)); at != kMagics.end())
      report("store.dataDir",
             settings_.data_dir + " is on " + at->second +
                 ", where a crash may lose rows. Use a local disk, or --unsafe-filesystem");
  }

  void report(const std::string& field, std::string message) {
    out_.errors.push_back({ErrorCode::kInvalidInput, std::move(message), {file_, 0, 0, "", field}});
  }

 private:
  std::string text_of(const std::string& path) {
    if (path.empty()) return {};
    const std::ifstream file(path);
    if (!file) report("server.tls", path + ": " + std::strerror(errno));
    std::ostringstream text;
    text << file.rdbuf();
    return text.str();
  }

  std::optional<http::Address> address(const char* field, const Result<http::Address>& read,
                                       bool open = false) {
    if (!read) {
      report(field, read.error().message);
      return std::nullopt;
    }
    if (!open && !read->is_local() &&
        (settings_.cert_file.empty() || settings_.tokens_file.empty()))
      report(field,
             "other machines can reach it, so it needs server.tls and server.auth.tokensFile");
    return *read;
  }

  ServerConfig& out_;
  config::ServerSettings& settings_ = out_.settings;
  std::string file_;
};

}  // namespace

ServerConfig read_server_config(const ServeFlags& flags, const config::ServerSettings* running) {
  config::LoadedSettings loaded = config::load_settings(flags.config);
  ServerConfig out;
  out.errors = std::move(loaded.errors);
  for (const Error& each : loaded.warnings) out.warnings.push_back(each.text());
  out.settings = loaded.settings.server;
  if (!flags.data_dir.empty()) out.settings.data_dir = flags.data_dir;
  out.settings.labelled_pod = flags.labelled_pod;
  if (!flags.address.empty()) out.settings.address = flags.address;
  if (!flags.mode.empty())
    out.settings.mode =
        flags.mode == "observe" ? config::ClusterMode::kObserve : config::ClusterMode::kSchedule;
  ConfigCheck check(out, loaded.settings.source);
  if (running != nullptr) check.keep_what_needs_a_restart(*running);
  if (out.settings.data_dir.empty()) {
    check.report("store.dataDir", "must name a folder");
  } else {
    check.check_data_folder();
  }
  check.choose_profile(loaded.settings, flags.profile);
  check.read_secrets();
  check.read_addresses(flags.uses_cluster());
  if (flags.uses_cluster()) check.check_for_cluster();
  if (flags.uses_cluster() && running == nullptr) check.read_cluster(flags, loaded.settings);
  if (!flags.unsafe_filesystem) check.refuse_network_filesystem();
  return out;
}

}  // namespace tessera::server
