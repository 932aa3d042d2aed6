// SPDX-License-Identifier: Apache-2.0
// What a process needs before it reaches a cluster: kubeconfig, credentials, configuration and
// cores. tests/cluster has the tests with a real API server.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>

#include "server/http/no_proxy.h"
#include "server/kubernetes/ports/credentials.h"
#include "tests/app/daemon/running_server.h"
#include "tests/server/http/mock_server.h"
#include "topology/cores.h"

namespace tessera::app_test {
namespace {

using test::MockServer;
using testing::HasSubstr;
using testing::Not;

struct Kubeconfig : testing::Test {
  std::string file(const std::string& user,
                   const std::string& cluster = "server: 'https://127.0.0.1:1'") const {
    return scratch.file(
        "kubeconfig",
        "current-context: c\ncontexts: [{name: c, context: {cluster: k, user: u}}]\n"
        "clusters: [{name: k, cluster: {" +
            cluster + "}}]\nusers: [{name: u, user: {" + user + "}}]\n");
  }
  static kubernetes::Access access(const std::string& path) {
    return kubernetes::read_kubeconfig({path}, "").value();
  }
  const Scratch scratch;
};

TEST_F(Kubeconfig, AFaultNamesItsLineAndFieldButNoCredential) {
  const auto fault = [&](const std::string& path, const std::string& context = "") {
    const Answer answer = context.empty()
                              ? tessera({"rackmap", "--kubeconfig", path})
                              : tessera({"rackmap", "--kubeconfig", path, "--context", context});
    EXPECT_EQ(answer.exit, 3) << answer.err;
    EXPECT_THAT(answer.err, Not(HasSubstr("SECRET")));
    return answer.err;
  };
  EXPECT_THAT(fault(file("password: SECRET")),
              HasSubstr("kubeconfig:4:36: users[0].user.password: is not supported"));
  EXPECT_THAT(fault(file("client-certificate-data: SECRET")),
              HasSubstr("user.client-certificate-data: must be PEM"));
  EXPECT_THAT(fault(file("tokenFile: absent")), HasSubstr("user.tokenFile: "));
  EXPECT_THAT(fault(file("exec: {command: x, apiVersion: v1}")),
              HasSubstr("user.exec.apiVersion: "));
  EXPECT_THAT(fault(file("token: SECRET", "server: 'ftp://x'")),
              HasSubstr("clusters[0].cluster.server: "));
  EXPECT_THAT(fault(file(""), "other"), HasSubstr("there is no context \"other\" (known: c)"));
  EXPECT_THAT(fault(scratch.file("empty", "")), HasSubstr("current-context: is missing"));
  EXPECT_THAT(fault(scratch.file("broken", "token: 'SECRET")), HasSubstr("broken:"));
  EXPECT_THAT(fault(scratch.path("")), HasSubstr("Is a directory"));
}

TEST_F(Kubeconfig, TheFirstFileThatDefinesANameWins) {
  const std::string first = scratch.file("first", "users: [{name: u, user: {token: one}}]");
  EXPECT_EQ(kubernetes::read_kubeconfig({first, file("token: two")}, "")->token, "one");
}

TEST_F(Kubeconfig, HonoursTheServerNameAndSendsNoTokenOverPlainHttp) {
  const kubernetes::Access named =
      access(file("", "server: 'https://127.0.0.1:6443/k/', tls-server-name: api.test"));
  EXPECT_EQ(named.server, "https://127.0.0.1:6443/k");
  EXPECT_EQ(named.channel.server_name, "api.test");
  EXPECT_EQ(access(file("token: t", "server: 'http://127.0.0.1:1'")).token, "");
}

TEST_F(Kubeconfig, ATokenFileIsReadAgainAfterA401) {
  scratch.file("token", "old\n");
  kubernetes::Credentials credentials(access(file("tokenFile: token")));
  EXPECT_EQ(credentials.get()->token, "old");
  scratch.file("token", "new\n");
  credentials.expire();
  EXPECT_EQ(credentials.get()->token, "new");
}

TEST_F(Kubeconfig, AnExecPluginGetsItsArgumentsWithoutAShell) {
  const auto token_of = [&](const std::string& script) {
    std::filesystem::permissions(scratch.file("plugin", "#!/bin/sh\n" + script),
                                 std::filesystem::perms::owner_all);
    const auto current =
        kubernetes::Credentials(
            access(file("exec: {apiVersion: client.authentication.k8s.io/v1, command: ./plugin, "
                        "args: ['$HOME; x'], env: [{name: HOME, value: set}]}")))
            .get();
    return current ? current->token : current.error().message;
  };
  EXPECT_EQ(token_of(R"(cat; echo "{\"status\": {\"token\": \"$1 $HOME\"}}")"), "$HOME; x set");
  EXPECT_THAT(token_of("echo SECRET; exit 7"), testing::EndsWith("it ended with exit 7"));
  EXPECT_THAT(token_of("echo SECRET"),
              testing::EndsWith("no ExecCredential with a token or certificate"));
  EXPECT_THAT(token_of("exec yes"), HasSubstr("more than 1 MiB"));
}

constexpr const char* kExec = "exec: {apiVersion: client.authentication.k8s.io/v1, command: ";

TEST_F(Kubeconfig, AMissingPluginShowsItsHintUnlessATokenWins) {
  const std::string missing = kExec + std::string("./absent, installHint: 'Ask your admin'}");
  EXPECT_THAT(kubernetes::Credentials(access(file(missing))).get().error().message,
              HasSubstr("Ask your admin"));
  EXPECT_EQ(kubernetes::Credentials(access(file("token: t, " + missing))).get().value().token, "t");
}

TEST_F(Kubeconfig, APluginGetsTheAuthorityOfAFileAndItsExtension) {
  scratch.file("ca", "-----BEGIN X\n");
  const std::string info =
      access(file(kExec + std::string("x, provideClusterInfo: true}"),
                  "server: 'https://127.0.0.1:1', certificate-authority: ca, extensions: [{name: "
                  "client.authentication.k8s.io/exec, extension: {audience: us}}]"))
          .exec->environment.back();
  EXPECT_THAT(info, HasSubstr(R"("certificate-authority-data":"LS0tLS1CRUdJTiBYCg==")"));
  EXPECT_THAT(info, HasSubstr(R"("config":{"audience":"us"})"));
}

TEST_F(Kubeconfig, APluginIsKilledOnlyIfThereIsATimeLimit) {
  using kubernetes::Credentials;
  const auto plugin =
      access(file(kExec + std::string(R"(echo, args: ['{"status":{"token":"t"}}']})")));
  EXPECT_THAT(Credentials(plugin, 0).get().error().message, HasSubstr("it took more than"));
  EXPECT_EQ(Credentials(plugin, Credentials::kNoTimeout).get().value().token, "t");
}

TEST_F(Kubeconfig, ARenewedCertificateIsUsedOnceItsKeyIsThereToo) {
  for (const std::string name : {"old", "new"}) {
    const std::string command = "openssl req -x509 -noenc -newkey ed25519 -subj /CN=x -out " +
                                scratch.path(name + ".crt") + " -keyout " +
                                scratch.path(name + ".key");
    ASSERT_EQ(std::system(command.c_str()), 0);
  }
  kubernetes::Credentials credentials(
      access(file("client-certificate: old.crt, client-key: old.key")));
  const auto after_replacing = [&](const std::string& suffix) {
    std::filesystem::rename(scratch.path("new" + suffix), scratch.path("old" + suffix));
    credentials.expire();
    return credentials.get()->channel->certificate;
  };
  const std::string first = credentials.get()->channel->certificate;
  EXPECT_EQ(after_replacing(".crt"), first);
  EXPECT_NE(after_replacing(".key"), first);
}

TEST(NoProxy, MatchesAddressesBlocksDomainsAndPorts) {
  const std::tuple<const char*, const char*, bool> cases[] = {
      {"*", "api.test", true},
      {"a, API.test", "api.test", true},
      {"test", "api.test", true},
      {".api.test", "api.test", false},
      {"pi.test", "api.test", false},
      {"api.test:6443", "api.test", true},
      {"api.test:1", "api.test", false},
      {"192.0.2.0/25", "192.0.2.127", true},
      {"192.0.2.0/25", "192.0.2.128", false},
      {"192.0.2.0/99", "192.0.2.0", false},
      {"2001:db8::/32", "[2001:db8::1]", true},
      {"2001:db8::1", "[2001:db8::1]", true},
      {",", "api.test", false}};
  for (const auto& [list, host, skips] : cases)
    EXPECT_EQ(http::skips_proxy(list, {host, "6443"}), skips) << list << " for " << host;
}

TEST_F(Kubeconfig, AReplicaSetsADamagedJournalAsideAndSaysThatItIsAStandby) {
  const MockServer silent;
  const std::string kubeconfig = file("", "server: '" + silent.url() + "'");
  RunningServer server;
  const std::vector<std::string> command{TESSERA_BINARY, "serve",        "--config",
                                         server.config,  "--kubeconfig", kubeconfig};
  ASSERT_TRUE(server.start(command));
  // The first fault shows when the journal is opened, and the second when it is read.
  for (const auto& [name, bytes] :
       {std::pair("/journal.db", "no database"), std::pair("/watermark", "999 0 999")}) {
    ASSERT_EQ(server.end(SIGTERM), 0);
    std::filesystem::remove(server.data + "/journal.db-wal");  // It could repair the file.
    std::ofstream(server.data + name) << bytes;
    ASSERT_TRUE(server.start(command)) << server.log;
    EXPECT_EQ(kubernetes::small_file(server.data + "/damaged" + name).value_or(""), bytes);
  }
  EXPECT_THAT(server.run({"get", "nodes"}).err, HasSubstr("warning   this replica is a standby"));
  EXPECT_EQ(server.call({"GET", "/readyz"}).code, 503);
}

TEST_F(Kubeconfig, ServeRefusesAConfigurationThatCannotWorkInACluster) {
  const auto check = [&](const std::string& text) {
    return tessera({"serve", "--check", "--kubeconfig", file(""), "--config",
                    scratch.file("config.yaml",
                                 "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\n" + text)})
        .err;
  };
  EXPECT_EQ(check("server: {metricsAddress: '0.0.0.0:9272'}"), "");
  EXPECT_THAT(check("server: {address: '0.0.0.0:7272'}"), HasSubstr("needs server.tls"));
  EXPECT_THAT(check("effects: {url: 'http://127.0.0.1:1'}"),
              HasSubstr("effects.url: cannot be used"));
  EXPECT_THAT(check("kubernetes: {leaderElection: {retryPeriod: 1m}}"),
              HasSubstr("must be shorter"));
  EXPECT_THAT(check("kubernetes: {leaderElection: {name: a/b}}"),
              HasSubstr("leaderElection.name: "));
  EXPECT_THAT(
      check("kubernetes: {queueFiles: [" + scratch.file("job.json", rack_job("a", 1)) + "]}"),
      HasSubstr("job.json:1:1: kind: kubernetes.queueFiles may hold only"));
  EXPECT_EQ(tessera({"serve", "--mode", "observe"}).exit, 2);
}

TEST_F(Kubeconfig, AClusterNeverReplacesTheObjectsOfAStandaloneServer) {
  RunningServer server;
  ASSERT_TRUE(server.start());
  ASSERT_EQ(server.run({"apply", "-f", "-"}, rack_nodes(1)).exit, 0);
  ASSERT_EQ(server.end(SIGTERM), 0);
  const Answer answer = tessera({"serve", "--config", server.config, "--kubeconfig", file("")});
  EXPECT_EQ(answer.exit, 5);
  EXPECT_THAT(answer.err, HasSubstr("ran without a Kubernetes cluster"));
}

TEST(SnapshotSave, KeepsTheOldFileIfTheAnswerIsCut) {
  const Scratch scratch;
  const MockServer server;
  const std::string backup = scratch.file("backup", "good");
  for (const char* body : {"", "{\"seq\":1,\"cy"}) {
    auto saved = std::async(std::launch::async, [&] {
      return tessera({"snapshot", "save", backup, "--server", server.url()});
    });
    server.next().answer(200, body);
    EXPECT_THAT(saved.get().err, HasSubstr("incomplete"));
    EXPECT_EQ(std::filesystem::file_size(backup), 4U);
  }
}

TEST(Cores, TheLowestQuotaOfTheCgroupsAboveCounts) {
  const Scratch scratch;
  std::filesystem::create_directories(scratch.path("pod/container"));
  std::filesystem::create_directories(scratch.path("cpu"));
  const auto cores = [&](const std::string& membership) {
    return topology::cores_by_quota(scratch.file("cgroup", membership), scratch.path(""));
  };
  scratch.file("pod/container/cpu.max", "max 100000\n");
  EXPECT_EQ(cores("0::/pod/container\n"), 0);
  scratch.file("pod/cpu.max", "150000 100000\n");
  EXPECT_EQ(cores("0::/pod/container\n"), 2);
  scratch.file("cpu/cpu.cfs_quota_us", "300000\n");
  scratch.file("cpu/cpu.cfs_period_us", "100000\n");
  EXPECT_EQ(cores("5:cpuset:/pod\n4:cpu,cpuacct:/outside/the/mount\n"), 3);
}

}  // namespace
}  // namespace tessera::app_test
