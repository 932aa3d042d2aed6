// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/ports/kubeconfig.h"

#include <openssl/evp.h>

#include <array>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "server/api/api_json.h"
#include "server/http/curl_setup.h"
#include "server/objects/object.h"
#include "topology/text/wording.h"

namespace tessera::kubernetes {
namespace {

using reader::Value;

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string encoded(const std::string& bytes) {
  std::string out((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return out;
}

/// Empty if `text` is not base64.
std::string decoded(std::string text) {
  std::erase_if(text, [](unsigned char c) { return std::isspace(c) != 0; });
  std::string out(text.size(), '\0');
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                                   reinterpret_cast<const unsigned char*>(text.data()),
                                   static_cast<int>(text.size()));
  if (size <= 0) return {};
  out.resize(static_cast<std::size_t>(size));
  return out.substr(0, out.find('\0'));
}

/// A map of a kubeconfig, and where it stands.
struct Section {
  Value value;
  std::string file, path;

  std::string text(const std::string& key) const { return std::string(value[key].text()); }
  std::string beside_file(const std::string& name) const {
    return std::filesystem::absolute(std::filesystem::path(file).parent_path() / name);
  }
  std::unexpected<Error> fault(const std::string& key, std::string message) const {
    const reader::Position at = value[key] ? value[key].position()
                                : value    ? value.position()
                                           : reader::Position();
    return fail(ErrorCode::kInvalidInput, std::move(message),
                {file, static_cast<int>(at.line), static_cast<int>(at.column), "",
                 path.empty() ? key : path + "." + key});
  }
  /// Returns the file that KEY names, unless KEY-data overrides it.
  std::string pem_file(const std::string& key) const {
    return text(key).empty() || !text(key + "-data").empty() ? "" : beside_file(text(key));
  }
  /// From KEY-data, or from the file that KEY names.
  Result<void> read_pem(const std::string& key, std::string& out) const {
    const bool inlined = !text(key + "-data").empty();
    if (!inlined && text(key).empty()) return {};
    const Result<std::string> pem =
        inlined ? decoded(text(key + "-data")) : small_file(beside_file(text(key)));
    if (!pem) return fault(key, pem.error().message);
    out = *pem;
    if (out.find("-----BEGIN ") != std::string::npos) return {};
    return inlined ? fault(key + "-data", "must be PEM, encoded in base64")
                   : fault(key, "must name a PEM file");
  }
};

/// The entry of the list "<what>s" that `from` names at `key`.
Result<Section> find_named(const std::vector<Section>& files, const std::string& what,
                           const std::string& name, const Section& from, const std::string& key) {
  std::vector<std::string> known;
  for (const Section& file : files) {
    std::size_t i = 0;
    for (Value each = file.value[what + "s"].first(); each; each = each.next(), ++i) {
      if (each["name"].text() == name)
        return Section{each[what], file.file, what + "s[" + std::to_string(i) + "]." + what};
      known.emplace_back(each["name"].text());
    }
  }
  return from.fault(key,
                    (name.empty() ? "is missing" : "there is no " + what + " \"" + name + "\"") +
                        (known.empty() ? "" : " (known: " + joined(known) + ")"));
}

Result<void> read_cluster(const Section& cluster, Access& out) {
  out.server = cluster.text("server");
  if (out.server.empty()) return cluster.fault("server", "is missing");
  if (out.server.find("://") == std::string::npos) out.server.insert(0, "https://");
  if (out.server.ends_with('/')) out.server.pop_back();
  const http::UrlParts url = http::parts_of(out.server);
  const bool secure = out.server.starts_with("https://");
  if (url.host.empty() || (!secure && !out.server.starts_with("http://")))
    return cluster.fault("server", "must be a URL such as https://192.0.2.1:6443");
  out.channel.insecure = cluster.text("insecure-skip-tls-verify") == "true";
  out.channel.proxy = cluster.text("proxy-url");
  if (secure) out.channel.server_name = cluster.text("tls-server-name");
  out.allows_compression = cluster.text("disable-compression") != "true";
  return cluster.read_pem("certificate-authority", out.channel.authority);
}

/// Returns what an exec plugin with provideClusterInfo gets.
api::Json cluster_info(const Section& cluster, const Access& access) {
  api::Json info{{"insecure-skip-tls-verify", access.channel.insecure}};
  for (const char* key : {"server", "tls-server-name", "proxy-url"}) {
    if (!cluster.text(key).empty()) info[key] = cluster.text(key);
  }
  if (!access.channel.authority.empty())
    info["certificate-authority-data"] = encoded(access.channel.authority);
  if (!access.allows_compression) info["disable-compression"] = true;
  for (Value each = cluster.value["extensions"].first(); each; each = each.next()) {
    if (each["name"].text() != "client.authentication.k8s.io/exec" || !each["extension"]) continue;
    std::string text;
    live::append_json(each["extension"], text);
    info["config"] = api::json_of(text);
  }
  return info;
}

Result<void> read_exec(const Section& exec, const Section& cluster, Access& out) {
  const std::string version = exec.text("apiVersion"), command = exec.text("command");
  if (version != "client.authentication.k8s.io/v1" &&
      version != "client.authentication.k8s.io/v1beta1")
    return exec.fault("apiVersion", "must be client.authentication.k8s.io/v1 or v1beta1");
  if (command.empty()) return exec.fault("command", "is missing");
  if (exec.text("interactiveMode") == "Always")
    return exec.fault("interactiveMode", "Always is not supported: the command gets no stdin");
  ExecPlugin& plugin = out.exec.emplace();
  plugin.command = {command.find('/') == std::string::npos ? command : exec.beside_file(command)};
  for (Value each = exec.value["args"].first(); each; each = each.next())
    plugin.command.emplace_back(each.text());
  for (Value each = exec.value["env"].first(); each; each = each.next())
    plugin.environment.push_back(
        std::string(each["name"].text()).append("=").append(each["value"].text()));
  api::Json info{
      {"apiVersion", version}, {"kind", "ExecCredential"}, {"spec", {{"interactive", false}}}};
  if (exec.text("provideClusterInfo") == "true")
    info["spec"]["cluster"] = cluster_info(cluster, out);
  plugin.install_hint = exec.text("installHint");
  plugin.environment.push_back("KUBERNETES_EXEC_INFO=" + api::text_of(info));
  return {};
}

Result<void> read_user(const Section& user, const Section& cluster, Access& out) {
  for (const char* key : {"auth-provider", "password", "username", "as"}) {
    if (user.value[key].size() > 0 || !user.text(key).empty())
      return user.fault(key, "is not supported (use a client certificate, a token or exec)");
  }
  http::Channel& channel = out.channel;
  Result<void> read = user.read_pem("client-certificate", channel.certificate).and_then([&] {
    return user.read_pem("client-key", channel.key);
  });
  if (!read) return read;
  if (channel.certificate.empty() != channel.key.empty())
    return user.fault(channel.key.empty() ? "client-key" : "client-certificate", "is missing");
  out.certificate_file = user.pem_file("client-certificate");
  out.key_file = user.pem_file("client-key");
  out.token = user.text("token");
  if (!user.text("tokenFile").empty()) {
    out.token_file = user.beside_file(user.text("tokenFile"));
    if (const auto token = small_file(out.token_file); !token)
      return user.fault("tokenFile", token.error().message);
  }
  // As in kubectl, any other credential wins over a plugin.
  if (user.value["exec"].size() == 0 || !out.token.empty() || !out.token_file.empty() ||
      !channel.certificate.empty())
    return {};
  return read_exec({user.value["exec"], user.file, user.path + ".exec"}, cluster, out);
}

Result<Access> access_of(const std::vector<Section>& files, std::string name) {
  const Section* chooser = &files.front();
  const bool current = name.empty();
  for (const Section& file : files) {
    if (!name.empty()) break;
    name = file.text("current-context");
    if (!name.empty()) chooser = &file;
  }
  const Result<Section> context =
      find_named(files, "context", name, *chooser, current ? "current-context" : "contexts");
  if (!context) return fail(context.error());
  const Result<Section> cluster =
      find_named(files, "cluster", context->text("cluster"), *context, "cluster");
  if (!cluster) return fail(cluster.error());
  Access out;
  if (!context->text("namespace").empty()) out.namespace_name = context->text("namespace");
  Result<void> read = read_cluster(*cluster, out);
  // As kubectl does, it sends no credentials over plain HTTP.
  if (read && !context->text("user").empty() && out.server.starts_with("https://"))
    read = find_named(files, "user", context->text("user"), *context, "user")
               .and_then([&](const Section& user) { return read_user(user, *cluster, out); });
  return read.transform([&] { return out; });
}

}  // namespace

Result<std::string> small_file(const std::string& path) {
  constexpr std::size_t kMostBytes = std::size_t{16} << 20U;
  std::ifstream file(path);
  std::string text;
  for (std::array<char, 4096> piece{}; file && text.size() <= kMostBytes;)
    text.append(piece.data(),
                static_cast<std::size_t>(file.read(piece.data(), piece.size()).gcount()));
  if (file.eof()) return text;
  return fail(
      ErrorCode::kInvalidInput,
      path + ": " + (text.size() > kMostBytes ? "is larger than 16 MiB" : std::strerror(errno)));
}

Result<Access> read_kubeconfig(const std::vector<std::string>& files, const std::string& context) {
  std::deque<reader::Document> documents;
  std::vector<Section> roots;
  for (const std::string& path : files) {
    const Result<std::string> text = small_file(path);
    if (!text) return fail(text.error());
    reader::Document& document = documents.emplace_back();
    Result<void> read = live::for_each_value(*text, [&](const reader::Object& each) {
      if (document.empty()) document.copy(each.root);
    });
    if (!read) return read.error().where.file = path, fail(read.error());
    roots.push_back({document.root(), path, ""});
  }
  return access_of(roots, context);
}

std::vector<std::string> default_kubeconfigs() {
  std::vector<std::string> files;
  std::istringstream named(variable("KUBECONFIG"));
  std::error_code unused;
  for (std::string path; std::getline(named, path, ':');) {
    if (std::filesystem::exists(path, unused)) files.push_back(path);
  }
  if (files.empty())
    files.push_back(named.str().empty() ? variable("HOME") + "/.kube/config" : named.str());
  return files;
}

Result<Access> in_cluster_access() {
  std::string host = variable("KUBERNETES_SERVICE_HOST"),
              folder = variable("TESSERA_SERVICE_ACCOUNT_DIR");
  const std::string port = variable("KUBERNETES_SERVICE_PORT");
  if (host.empty() || port.empty())
    return fail(
        ErrorCode::kInvalidInput,
        "--in-cluster needs KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT, which only "
        "a pod has (elsewhere use --kubeconfig)");
  if (folder.empty()) folder = "/var/run/secrets/kubernetes.io/serviceaccount";
  if (host.find(':') != std::string::npos) host = "[" + host + "]";
  Access out;
  out.server = "https://" + host + ":" + port;
  out.token_file = folder + "/token";
  return small_file(out.token_file)
      .and_then([&](const std::string&) { return small_file(folder + "/ca.crt"); })
      .transform([&](const std::string& authority) {
        out.channel.authority = authority;
        return out;
      });
}

}  // namespace tessera::kubernetes
