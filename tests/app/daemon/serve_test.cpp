// SPDX-License-Identifier: Apache-2.0
// The program `tessera serve`, and the commands that talk to it or read its folder.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <condition_variable>
#include <csignal>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <regex>

#include "ingest/fields/timestamp.h"
#include "server/http/clocks.h"
#include "server/http/listener.h"
#include "tests/app/daemon/running_server.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;

/// Two racks; job a holds the first, and job big fits nowhere.
struct Serve : testing::Test, RunningServer {
  void fill() {
    ASSERT_TRUE(start()) << log;
    const Answer applied =
        run({"apply", "-f", "-"}, rack_nodes(8) + rack_job("a", 4) + rack_job("big", 5));
    ASSERT_EQ(applied.exit, 0) << applied.err;
  }
  std::string states() const {
    return run({"get", "wl", "--no-headers", "-o",
                "custom-columns=N:.metadata.name,R:.status.conditions[0].reason"})
        .out;
  }
  /// A connection on which this text was sent.
  int connection(const std::string& text) const {
    sockaddr_in address{AF_INET, htons(7272), {inet_addr(host.c_str())}, {}};
    const int link = socket(AF_INET, SOCK_STREAM, 0);
    EXPECT_EQ(connect(link, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(write(link, text.data(), text.size()), std::ssize(text));
    return link;
  }
  /// Until these words come, or the end.
  static std::string heard(int link, const std::string& words) {
    std::string text;
    for (char c = 0; !text.ends_with(words) && read(link, &c, 1) == 1;) text += c;
    return text;
  }
};

TEST_F(Serve, TheVerbsChangeAndShowObjects) {
  fill();
  EXPECT_EQ(run({"apply", "-f", "-"}, rack_job("a", 4) + rack_job("big", 6)).out,
            "job.batch/a unchanged\njob.batch/big configured\n");
  const Answer refused = run({"apply", "-f", "-"}, rack_job("a", 3) + rack_job("b", 1));
  EXPECT_EQ(refused.exit, 3);
  EXPECT_THAT(refused.err, HasSubstr("<stdin>:1: Job \"a\" is invalid: spec.parallelism"));
  EXPECT_EQ(refused.out, "job.batch/b created\n");
  EXPECT_EQ(run({"get", "jobs", "--sort-by", ".spec.parallelism", "-o", "name"}).out,
            "job.batch/b\njob.batch/a\njob.batch/big\n");
  EXPECT_THAT(run({"get", "wl/job-a", "-o", "wide"}).out,
              HasSubstr("job-a  q      4/4   16    Placed  -       0         n[0-3]"));
  EXPECT_THAT(run({"get", "no", "n1", "-o", "yaml"}).out, HasSubstr("kind: Node\n"));
  EXPECT_THAT(run({"describe", "job/big"}).out, HasSubstr("needs 6 free hosts in one rack"));
  EXPECT_THAT(run({"top"}).out, HasSubstr("nvidia.com/gpu        20"));
  EXPECT_EQ(run({"suspend", "job/a"}).out, "job.batch/a suspended\n");
  EXPECT_EQ(run({"cordon", "n0"}).exit, 0);
  EXPECT_EQ(run({"resume", "job/a"}).exit, 0);
  EXPECT_EQ(run({"explain", "job/a"}).exit, 7);
  EXPECT_EQ(run({"uncordon", "n0"}).exit + run({"delete", "jobs", "b", "big"}).exit, 0);
  EXPECT_EQ(states(), "job-a  QuotaReserved\n");
  EXPECT_THAT(run({"rackmap"}).out, HasSubstr("r0    4444"));
  EXPECT_EQ(run({"delete", "job/b"}).exit, 4);
  EXPECT_THAT(run({"get", "wrkloads"}).err, HasSubstr("did you mean \"workloads\""));
  EXPECT_EQ(end(SIGTERM), 0) << log;
  EXPECT_EQ(run({"get", "wl"}).exit, 9);
}

TEST_F(Serve, TheVerbsChooseByLabelsAndOfSeveralTypes) {
  fill();
  EXPECT_THAT(
      run({"get", "jobs,wl"}).out,
      testing::AllOf(HasSubstr("\njob.batch/big "), HasSubstr("\n\nNAME"), HasSubstr("Never")));
  EXPECT_EQ(run({"cordon", "-l", "nvidia.com/gpu.clique=r1"}).out,
            "node/n4 cordoned\nnode/n5 cordoned\nnode/n6 cordoned\nnode/n7 cordoned\n");
  EXPECT_THAT(run({"delete", "jobs", "-l", "mark=1"}).err, HasSubstr("nothing found"));
  for (const auto& words : std::vector<std::vector<std::string>>{{"delete", "jobs"},
                                                                 {"delete", "job/a", "--all"},
                                                                 {"delete", "--all"},
                                                                 {"cordon"},
                                                                 {"suspend"},
                                                                 {"get", "jobs,"},
                                                                 {"get", "jobs,wl", "-w"}})
    EXPECT_EQ(run(words).exit, 2) << words.back();
  EXPECT_EQ(run({"delete", "jobs", "--all"}).out, "job.batch/a deleted\njob.batch/big deleted\n");
}

TEST_F(Serve, AWatchStreamBringsFactsAndDeletions) {
  fill();
  const std::string node = rack_nodes(1);
  const Answer applied = run({"apply", "--watch-stream", "-f", "-"},
                             R"({"type": "BOOKMARK", "object": {}} {"type": "DELETED", "object":)" +
                                 node + R"(}{"type": "DELETED", "object":)" + node + "}");
  EXPECT_EQ(applied.out, "node/n0 deleted\n");
  EXPECT_EQ(applied.exit, 0) << applied.err;
  EXPECT_THAT(run({"explain", "job/a"}).out, HasSubstr("on n[4-7]"));
}

TEST_F(Serve, ASnapshotRestoresTheStateAndTheJournalReplays) {
  fill();
  const std::string file = scratch.path("first.jsonl"), later = scratch.path("later.jsonl");
  const std::string hash = get("/statez")["hash"];
  ASSERT_EQ(run({"snapshot", "save", file}).exit, 0);
  run({"delete", "job/a"});
  EXPECT_THAT(run({"log", "tail", "-n", "2"}).out, HasSubstr("end             default/job-a"));
  const std::string rows = run({"log", "export"}).out;
  EXPECT_EQ(tessera({"log", "verify", "--data-dir", data}).exit, 5);
  ASSERT_EQ(end(SIGTERM), 0) << log;
  EXPECT_EQ(tessera({"log", "export", "--data-dir", data}).out, rows);
  EXPECT_EQ(tessera({"log", "verify", "--data-dir", data}).exit, 0);
  EXPECT_THAT(tessera({"replay", "--data-dir", data}).out,
              HasSubstr("2 decisions in 3 turns: identical"));
  EXPECT_EQ(tessera({"simulate", "--from-journal", data}).out,
            tessera({"replay", "--against", data}).out);
  ASSERT_EQ(tessera({"snapshot", "save", later, "--data-dir", data}).exit, 0);
  EXPECT_EQ(tessera({"snapshot", "diff", file, later}).out,
            "- jobs.batch/default/a\n- workloads.kueue.x-k8s.io/default/job-a\n");
  EXPECT_EQ(tessera({"explain", "job/big", "--snapshot", file}).exit, 6);
  EXPECT_EQ(tessera({"snapshot", "load", file, "--data-dir", data}).exit, 5);
  std::filesystem::remove_all(data);
  const std::string text = read_file(file);
  EXPECT_EQ(tessera({"snapshot", "load", scratch.file("short", text.substr(0, text.size() / 2)),
                     "--data-dir", data})
                .exit,
            11);
  ASSERT_EQ(tessera({"snapshot", "load", file, "--data-dir", data}).exit, 0);
  for (int start_number = 0; start_number < 2; ++start_number, end(SIGKILL)) {
    ASSERT_TRUE(start()) << log;
    EXPECT_EQ(get("/statez")["hash"], hash);
  }
}

/// Every later version must read these. They are never written again.
TEST_F(Serve, TheFilesOfFormat1AreReadAndDecidedAlike) {
  const std::string golden = source_file("tests/data/journal/format-1");
  std::filesystem::copy(golden + "/data", data);
  const api::Json verified =
      api::json_of(tessera({"log", "verify", "--data-dir", data, "-o", "json"}).out);
  EXPECT_EQ(verified, api::json_of(read_file(golden + "/verified.json")));
  EXPECT_EQ(tessera({"replay", "--data-dir", data}).exit, 0);
  ASSERT_EQ(tessera({"snapshot", "save", scratch.path("now"), "--data-dir", data}).exit, 0);
  EXPECT_EQ(tessera({"snapshot", "diff", scratch.path("now"), golden + "/snapshot.jsonl"}).exit, 0);
}

/// All folders hold waiting, admitted, running and evicted workloads, and open effects. Those of
/// format 2 were upgraded from format 1, and have a compressed body in a snapshot.
/// Those of versions 0.7 and later began empty, and have victims that are still ending.
TEST_F(Serve, FoldersOfEachFormatOpenWithEveryObjectAndAdmission) {
  const std::string golden = source_file("tests/data/journal/");
  configure("", "effects: {url: 'http://" + host + ":7273/'}\n");
  for (const std::string how :
       {"format-1/stopped", "format-1/killed", "format-2/stopped", "format-2/killed",
        "format-2/killed-0.7", "format-2/killed-0.8", "format-2/killed-0.9"}) {
    std::filesystem::remove_all(data);
    std::filesystem::copy(golden + how, data);
    EXPECT_EQ(tessera({"replay", "--data-dir", data}).exit, 0) << how;
    for (const int last_signal : {SIGKILL, SIGTERM, SIGTERM}) {
      ASSERT_TRUE(start()) << log;
      const std::string dump = call({"GET", "/-/dump"}).body;
      EXPECT_THAT(lines_of(dump),
                  testing::UnorderedElementsAreArray(lines_of(read_file(golden + how + ".jsonl"))))
          << how;
      end(last_signal);
    }
  }
}

TEST_F(Serve, FoldersOfEarlierVersionsKeepThePastUseOfEveryAccount) {
  configure("", "admissionFairSharing: {usageHalfLifeTime: 720h}\neffects: {url: 'http://" + host +
                    ":7273/'}\n");
  for (const std::string version : {"0.8", "0.9"}) {
    const std::string golden = source_file("tests/data/journal/format-2/killed-" + version);
    std::filesystem::remove_all(data);
    std::filesystem::copy(golden, data);
    ASSERT_TRUE(start()) << log;
    EXPECT_EQ(get("/-/ledger")["entries"],
              api::json_of(read_file(golden + "-ledger.json"))["entries"])
        << version;
    end(SIGTERM);
  }
}

TEST_F(Serve, TheGuideToPastUseShowsWhatUsagePrints) {
  configure("", "admissionFairSharing: {usageHalfLifeTime: 7d}\n");
  ASSERT_TRUE(start()) << log;
  const std::string queues =
      std::regex_replace(read_file(source_file("examples/fair-use/queues.yaml")),
                         std::regex("2026-01-01T10:00:00Z"), ingest::timestamp_text(wall_time()));
  ASSERT_EQ(run({"apply", "--facts", "-f", "-"}, queues).exit, 0);
  const std::vector<std::string> lines = lines_of(run({"usage"}).out);
  ASSERT_EQ(lines.size(), 4U);
  // The later columns depend on the time.
  for (const std::string& line : lines)
    EXPECT_THAT(read_file(source_file("docs/guide/fair-use.md")),
                HasSubstr(line.substr(0, lines[0].find("USE%"))));
}

TEST_F(Serve, TheStoredStateIsClosedToOtherUsers) {
  namespace fs = std::filesystem;
  const auto open_ones = [](const std::vector<std::string>& paths) {
    return std::count_if(paths.begin(), paths.end(), [](const std::string& path) {
      return (fs::status(path).permissions() & (fs::perms::group_all | fs::perms::others_all)) !=
             fs::perms::none;
    });
  };
  const std::vector<std::string> files = {data + "/journal.db", data + "/journal.db-wal"};
  fill();
  ASSERT_EQ(run({"snapshot", "save", scratch.path("backup")}).exit, 0);
  EXPECT_EQ(open_ones(files) + open_ones({data, scratch.path("backup")}), 0);
  end(SIGKILL);
  for (const std::string& file : files) fs::permissions(file, fs::perms(0644));
  ASSERT_TRUE(start()) << log;
  EXPECT_EQ(open_ones(files), 0) << "files of an earlier version";
}

TEST_F(Serve, WebPagesAndForeignHostNamesAreRefused) {
  configure(", allowedHosts: 'proxy.example'", "");
  fill();
  const std::pair<const char*, const char*> cases[] = {
      {"Host: localhost:7272", "200"},
      {"Host: LOCALHOST.", "200"},
      {"Host: [::1]:7272", "200"},
      {"Host: proxy.example:80", "200"},
      {"Host: localhost:7272\r\nOrigin: http://localhost:7272", "200"},
      {"Host: site.example", "403"},
      {"Host: localhost.site.example", "403"},
      {"Host: 127.0.0.1.site.example", "403"},
      {"Host: localhost:7272\r\nOrigin: https://site.example", "403"},
      {"Host: localhost:7272\r\nOrigin: http://localhost:8080", "403"},
      {"Host: localhost:7272\r\nOrigin: null", "403"},
      {"Host: localhost:7272\r\nSec-Fetch-Site: cross-site", "403"}};
  for (const auto& [headers, code] : cases) {
    const int link = connection(std::string("GET /statez HTTP/1.1\r\n") + headers + "\r\n\r\n");
    EXPECT_THAT(heard(link, "\r\n"), HasSubstr(code)) << headers;
    close(link);
  }
}

TEST_F(Serve, AReloadTakesAllOrNothing) {
  fill();
  const std::string other =
      "profiles: [{name: loose, algorithm: {required: MostFreeCapacity}}]\nprofileRules: "
      "[{profile: loose}]\n";
  configure(", limits: {maxWatchs: 1}", other);
  const Answer refused = run({"reload"});
  EXPECT_EQ(refused.exit, 3);
  EXPECT_THAT(refused.err, HasSubstr("did you mean \"maxWatches\""));
  EXPECT_EQ(get("/-/settings")["profile"], "default");
  configure(", socket: /nowhere/socket", other);
  signal(SIGHUP);
  ASSERT_TRUE(await_line("is reloaded"));
  EXPECT_THAT(log, HasSubstr("server.socket changes only with a restart"));
  EXPECT_EQ(get("/-/settings")["profile"], "loose");
  EXPECT_EQ(states(), "job-a    QuotaReserved\njob-big  TopologyFit\n");
}

TEST_F(Serve, TlsAndRolesGuardTheAddressAndTokensGuardTheSocket) {
  const std::string certificate = scratch.path("cert"), key = scratch.path("key"),
                    tokens = scratch.path("tokens");
  ASSERT_EQ(execute({"/usr/bin/openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj",
                     "/CN=test", "-addext", "subjectAltName=IP:" + host, "-keyout", key, "-out",
                     certificate})
                .exit,
            0);
  for (const char* role : {"viewer", "user", "operator"})
    scratch.file(role,
                 tessera({"token", "create", role, "--role", role, "--tokens-file", tokens}).out);
  configure(", socket: " + scratch.path("socket") + ", auth: {tokensFile: " + tokens +
                "}, tls: {certFile: " + certificate + ", keyFile: " + key +
                ", clientCAFile: " + certificate + "}",
            "");
  ASSERT_TRUE(start()) << log;
  const auto as = [&](const char* role, const std::string& objects) {
    return run({"apply", "-f", "-", "--token-file", scratch.path(role), "--certificate-authority",
                certificate, "--client-certificate", certificate, "--client-key", key},
               objects)
        .exit;
  };
  EXPECT_EQ(as("viewer", rack_job("a", 1)), 8);
  EXPECT_EQ(as("user", rack_nodes(1)), 8);
  EXPECT_EQ(as("user", rack_job("a", 1)) + as("operator", rack_nodes(1)), 0);
  EXPECT_EQ(run({"get", "wl", "--token-file", scratch.path("viewer")}).exit, 9);
  EXPECT_EQ(run({"get", "wl", "--token-file", scratch.path("viewer"), "--certificate-authority",
                 certificate})
                .exit,
            8);
  const std::string of_server = scratch.path("server.crt");
  ASSERT_EQ(
      execute({"/usr/bin/openssl", "req", "-x509", "-key", key, "-CA", certificate, "-CAkey", key,
               "-subj", "/CN=other", "-addext", "extendedKeyUsage=serverAuth", "-out", of_server})
          .exit,
      0);
  EXPECT_EQ(run({"get", "wl", "--token-file", scratch.path("viewer"), "--certificate-authority",
                 certificate, "--client-certificate", of_server, "--client-key", key})
                .exit,
            8);
  target.server = "unix:" + scratch.path("socket");
  EXPECT_EQ(run({"get", "wl"}).exit, 8);
  EXPECT_EQ(run({"get", "wl", "--token-file", scratch.path("viewer")}).exit, 0);
  EXPECT_EQ(
      run({"snapshot", "save", scratch.path("file"), "--token-file", scratch.path("operator")})
          .exit,
      8);
}

TEST_F(Serve, ASlowClientIsCutButManyQuietWatchesStayAndEndWithTheServer) {
  configure(", limits: {requestTimeout: 1s}", "");
  fill();
  std::vector<int> watches;
  for (int i = 0; i < 250; ++i)
    watches.push_back(
        connection("GET /apis/batch/v1/jobs?watch=1&labelSelector=mark%3D1 HTTP/1.1\r\nHost: "
                   "localhost\r\n\r\n"));
  for (const int link : watches) ASSERT_THAT(heard(link, "\r\n\r\n"), HasSubstr(" 200 "));
  const int slow = connection("GET /livez HTTP/1.1\r\nX: ");
  EXPECT_EQ(heard(slow, "HTTP"), "");
  close(slow);
  EXPECT_EQ(call({"GET", "/metrics"}).code, 200);
  EXPECT_EQ(run({"apply", "-f", "-"}, rack_job("b", 1, 4, "1")).exit, 0);
  for (const int link : watches) ASSERT_THAT(heard(link, "ADDED"), HasSubstr("ADDED"));
  EXPECT_EQ(end(SIGTERM), 0) << log;
  for (const int link : watches)
    EXPECT_THAT(heard(link, "\r\n0\r\n"), HasSubstr("\r\n0\r\n")), close(link);
}

TEST_F(Serve, AWatchThatDoesNotReadIsCutWhenItsBufferIsFull) {
  configure(", limits: {maxWatches: 1, requestTimeout: 1h, requestsPerSecond: 1000000}", "");
  fill();
  const std::string watch = "GET /api/v1/nodes?watch=1 HTTP/1.1\r\nHost: localhost\r\n\r\n";
  const auto status_of_another = [&] {
    const int link = connection(watch);
    std::string line = heard(link, "\r\n");
    close(link);
    return line;
  };
  const int stalled = connection(watch);
  ASSERT_THAT(heard(stalled, "\r\n"), HasSubstr(" 200 "));
  EXPECT_THAT(status_of_another(), HasSubstr(" 429 "));
  for (int i = 0; i < 80; ++i) {  // more than the buffers of both sockets hold
    const std::string patch = R"({"metadata":{"annotations":{"a":")" + std::to_string(i) +
                              std::string(200'000, 'x') + "\"}}}";
    ASSERT_EQ(call({"PATCH", "/api/v1/nodes/n0", {}, patch, "application/merge-patch+json"}).code,
              200);
  }
  while (status_of_another().find(" 200 ") == std::string::npos) continue;
  close(stalled);
  EXPECT_EQ(call({"GET", "/api/v1/nodes", {{"resourceVersion", "99999"}}}).code, 410);
}

/// Takes effects, but refuses the first.
class Receiver : public http::Handler {
 public:
  std::optional<http::Response> screen(const http::Request&) override { return {}; }
  http::Response refusal(int code, const std::string&) override { return {code}; }
  std::size_t most_body_bytes() override { return 1 << 20; }
  void handle(http::Request request, const http::Respond& respond) override {
    const std::lock_guard lock(mutex_);
    const api::Json effect = api::json_of(request.body);
    respond([answer = told_.empty() ? first : http::Response{204}] { return answer; });
    if (api::text_at(effect, "workload.metadata.name") == "job-a")
      told_ += api::text_at(effect, "what") + " ";
    changed_.notify_all();
  }
  std::string until(const std::string& what) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return told_.ends_with(what); });
    return told_;
  }

  http::Response first{503};

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::string told_;
};

TEST_F(Serve, AFailedEffectIsRepeatedBeforeTheNextOfItsGang) {
  Receiver receiver;
  const auto listener = http::Listener::start(http::Address::of_host(host + ":7273").value(),
                                              {.timeout = 30'000'000'000}, receiver)
                            .value();
  configure("", "effects: {url: 'http://" + host + ":7273/'}\n");
  fill();
  run({"suspend", "job/a"});
  run({"delete", "job/a"});
  EXPECT_EQ(receiver.until("end "), "admit admit evict end ");
  EXPECT_EQ(end(SIGTERM), 0) << log;
}

TEST_F(Serve, AnExplanationNamesAnEffectThatNobodyHasTaken) {
  configure("", "effects: {url: 'http://" + host + ":7273/'}\n");
  fill();
  ASSERT_TRUE(await_line("effect"));
  for (const char* verb : {"explain", "describe"}) {
    EXPECT_THAT(run({verb, "job/a"}).out,
                testing::ContainsRegex("not acknowledged the effect admit .*last error was: ."));
    EXPECT_THAT(run({verb, "job/big"}).out, testing::Not(HasSubstr("acknowledged")));
  }
}

TEST_F(Serve, AnAdmitThatIsRejectedForGoodIsNotRepeatedAndEvictsItsGang) {
  Receiver receiver;
  receiver.first = {422, "", "text/plain", {{"Tessera-Retry", "never"}}};
  const auto listener = http::Listener::start(http::Address::of_host(host + ":7273").value(),
                                              {.timeout = 30'000'000'000}, receiver)
                            .value();
  configure("", "effects: {url: 'http://" + host + ":7273/'}\n");
  fill();
  EXPECT_EQ(receiver.until("evict "), "admit evict ");
  EXPECT_EQ(end(SIGTERM), 0) << log;
  EXPECT_THAT(log, HasSubstr("default/job-a is rejected"));
  EXPECT_EQ(tessera({"replay", "--data-dir", data}).exit, 0);
}

TEST(ConfigView, PrintsAnEffectiveFileThatMeansTheSame) {
  const Scratch scratch;
  const std::string effective = tessera({"config", "view", "--effective", "--config",
                                         source_file("examples/profiles/kueue-0.19.yaml")})
                                    .out;
  const Answer again =
      tessera({"config", "view", "--effective", "--config", scratch.file("c.yaml", effective)});
  EXPECT_EQ(again.exit, 0) << again.err;
  EXPECT_EQ(again.out, effective);
}

TEST(ConfigExplain, SaysWhatAFieldMeansOrNamesTheNearest) {
  EXPECT_THAT(tessera({"config", "explain", "profiles.algorithm.required"}).out,
              HasSubstr("default BestFit; one of"));
  EXPECT_THAT(tessera({"config", "explain", "store"}).out,
              HasSubstr("store.retainJournal  (default 720h)"));
  EXPECT_THAT(tessera({"config", "explain", "store.datadir"}).err,
              HasSubstr("did you mean \"store.dataDir\""));
}

TEST(Completion, CompletesCommandsAndFlagsInBash) {
  const std::string script =
      tessera({"completion", "bash"}).out +
      "COMP_WORDS=(tessera log ve) COMP_CWORD=2; _tessera; echo $COMPREPLY\n" +
      "COMP_WORDS=(tessera log verify --da) COMP_CWORD=3; _tessera; echo $COMPREPLY\n";
  EXPECT_EQ(execute({"/bin/bash"}, script).out, "verify\n--data-dir\n");
}

TEST(NewServer, AnswersReadsIfItsFirstRowCannotBeWritten) {
  RunningServer server;
  ASSERT_TRUE(server.start(
      {"/bin/sh", "-c",
       "trap '' XFSZ; ulimit -f 0; exec " TESSERA_BINARY " serve --config " + server.config}))
      << server.log;
  EXPECT_THAT(server.call({"GET", "/metrics"}).body,
              testing::HasSubstr("\ntessera_store_writable 0"));
  for (const char* path : {"/-/settings", "/-/usage"})
    EXPECT_EQ(server.call({"GET", path}).code, 200) << path;
  EXPECT_EQ(server.call({"GET", "/-/map"}).code, 204) << "nothing has changed since row 0";
}

}  // namespace
}  // namespace tessera::app_test
