// SPDX-License-Identifier: Apache-2.0
#include "bench/serve/rig.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <random>
#include <thread>

#include "config/settings.h"
#include "server/http/clocks.h"
#include "server/service/engines.h"

namespace tessera::bench {
namespace {

using std::to_string;

std::string padded(int number, std::size_t digits) {
  const std::string text = to_string(number);
  return std::string(digits - std::min(digits, text.size()), '0') + text;
}

/// Random digests, so that they compress as badly as real ones.
std::string images_text(int node, std::size_t bytes) {
  std::mt19937_64 random(static_cast<std::uint64_t>(node));
  std::string text;
  while (text.size() < bytes) {
    std::string digest;
    while (digest.size() < 64) digest += "0123456789abcdef"[random() % 16];
    const std::string name = "registry.example.com/platform/image-" + to_string(random() % 1000);
    text += (text.empty() ? R"({"names":[")" : R"(,{"names":[")") + name + "@sha256:" + digest +
            R"(",")" + name + R"(:v1"],"sizeBytes":)" + to_string(random() % 10'000'000'000) + "}";
  }
  return text;
}

}  // namespace

void give_up(const std::string& why) {
  std::fprintf(stderr, "serve_bench: %s\n", why.c_str());
  std::_Exit(1);
}

std::string node_name(int i) { return "gb-r" + padded(i / 18, 5) + "-n" + padded(i % 18, 2); }

std::string node_text(int i, std::size_t images) {
  const std::string name = node_name(i);
  const std::string amounts = R"({"cpu":"144","memory":"920Gi","nvidia.com/gpu":"4","pods":"110"})";
  return R"({"apiVersion":"v1","kind":"Node","metadata":{"name":")" + name +
         R"(","labels":{"kubernetes.io/hostname":")" + name + R"(","nvidia.com/gpu.clique":"nvl-)" +
         padded(i / 18, 5) + R"(","topology.kubernetes.io/zone":"zone-)" + padded(i / 144, 4) +
         R"(","kubernetes.io/os":"linux"}},"status":{"allocatable":)" + amounts +
         R"(,"capacity":)" + amounts +
         R"(,"conditions":[{"type":"Ready","status":"True"}],"images":[)" + images_text(i, images) +
         "]}}\n";
}

std::string queues_text() {
  const std::string head =
      R"({"apiVersion":"kueue.x-k8s.io/v1beta2","metadata":{"name":"q"},"kind":)";
  return head +
         R"("Topology","spec":{"levels":[{"nodeLabel":"topology.kubernetes.io/zone"},{"nodeLabel":"nvidia.com/gpu.clique"},{"nodeLabel":"kubernetes.io/hostname"}]}})"
         "\n" +
         head +
         R"("ResourceFlavor","spec":{"nodeLabels":{"kubernetes.io/os":"linux"},"topologyName":"q"}})"
         "\n" +
         head +
         R"("ClusterQueue","spec":{"namespaceSelector":{},"resourceGroups":[{"coveredResources":["cpu","nvidia.com/gpu"],)"
         R"("flavors":[{"name":"q","resources":[{"name":"cpu","nominalQuota":"100M"},{"name":"nvidia.com/gpu","nominalQuota":"1M"}]}]}]}})"
         "\n" +
         head +
         R"("LocalQueue","spec":{"clusterQueue":"q"}})"
         "\n";
}

std::string job_text(std::uint64_t i, int gpus) {
  return R"({"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"j)" + to_string(i) +
         R"(","labels":{"kueue.x-k8s.io/queue-name":"q","run":"r)" + to_string(i) +
         R"("}},"spec":{"parallelism":8,"completions":8,"completionMode":"Indexed","suspend":true,"template":{"metadata":{"annotations":)"
         R"({"kueue.x-k8s.io/podset-required-topology":"nvidia.com/gpu.clique"}},"spec":{"restartPolicy":"Never","containers":[{"name":"main",)"
         R"("image":"registry.example.com/train","resources":{"limits":{"cpu":"8","nvidia.com/gpu":")" +
         to_string(gpus) + "\"}}}]}}}}\n";
}

std::string pod_text(std::uint64_t job, const std::string& node) {
  const std::string name = "j" + to_string(job);
  return R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":")" + name +
         R"(-0","labels":{"run":"p)" + name +
         R"("},"ownerReferences":[{"apiVersion":"batch/v1","kind":"Job","controller":true,"name":")" +
         name + R"("}]},"spec":{"nodeName":")" + node +
         R"(","containers":[{"name":"main","resources":{"limits":{"cpu":"8","nvidia.com/gpu":"1"}}}]}})"
         "\n";
}

Writes writes_of(const std::string& text, api::Write::Verb verb) {
  return api::writes_of(text, {verb}).value();
}

double seconds_now() { return static_cast<double>(steady_nanoseconds()) / 1e9; }

double processor_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

double quantile(std::vector<double> values, double share) {
  std::sort(values.begin(), values.end());
  return values[static_cast<std::size_t>(share * static_cast<double>(values.size() - 1))];
}

double resident(pid_t pid) {
  double size = 0, pages = 0;
  std::ifstream("/proc/" + (pid == 0 ? "self" : to_string(pid)) + "/statm") >> size >> pages;
  return pages * static_cast<double>(getpagesize());
}

void report(const std::string& what, double value, const std::string& unit, double least,
            double most) {
  std::printf("%-58s %10.*f %-8s", what.c_str(), value < 100 ? 2 : 0, value, unit.c_str());
  if (least > 0 || most > 0)
    std::printf(" %s %g%s", least > 0 ? "at least" : "at most", std::max(least, most),
                value < least || (most > 0 && value > most) ? ": MISSED" : "");
  std::printf("\n");
  std::fflush(stdout);
}

InProcess::InProcess(const std::string& folder, const std::string& profile) {
  server::ServiceOptions options{"bench"};
  options.failpoint = [this](std::string_view point) {
    const std::lock_guard lock(mutex_);
    if (point == "saved") ++snapshots_;
    if (point == "append") commit_began_ = seconds_now();
    if (point == "durable") commits_.push_back(seconds_now() - commit_began_);
  };
  config::ServerSettings settings;
  settings.retain_journal = 60 * config::kNanosPerSecond;  // a long run would fill the disk
  auto started = server::Service::start(server::Journal::open(folder).value(),
                                        server::Setup::of(config::built_in_settings(), profile),
                                        settings, options);
  if (!started) give_up(started.error().text());
  service_ = *std::move(started);
}

void InProcess::send(Writes writes, int window, std::function<void()> done) {
  std::unique_lock lock(mutex_);
  ++open_;
  lock.unlock();
  service_->write(std::move(writes), 0,
                  [this, done = std::move(done)](const server::Results& results) {
                    if (!results) give_up(results.error().message);
                    for (const auto& each : *results) {
                      if (!each) give_up(each.error().message);
                    }
                    const std::lock_guard held(mutex_);
                    if (done) done();
                    --open_;
                    answered_.notify_all();
                  });
  lock.lock();
  answered_.wait(lock, [&] { return open_ <= window; });
}

void InProcess::load(int nodes, int jobs, std::size_t images) {
  constexpr int kAtOnce = 1000;
  for (int i = 0; i < nodes;) {
    std::string text;
    for (const int end = std::min(nodes, i + kAtOnce); i < end; ++i) text += node_text(i, images);
    send(writes_of(text), 2);
  }
  send(writes_of(queues_text()));
  for (int i = 0; i < jobs;) {
    Writes writes;
    for (const int end = std::min(jobs, i + kAtOnce); i < end; ++i)
      writes.push_back(job(static_cast<std::uint64_t>(i)));
    send(std::move(writes), 2);
  }
  drain();
}

api::Write InProcess::job(std::uint64_t i, bool deletes) const {
  api::Write write = job_;
  write.manifest.name = "j" + to_string(i);
  std::string& labels = write.manifest.body.metadata;
  labels.replace(labels.rfind("r0"), 2, "r" + to_string(i));
  if (deletes) write.verb = api::Write::Verb::kDelete;
  return write;
}

std::size_t InProcess::admitted() const {
  const auto gangs = service_->catalogue().state(false).gangs;
  return static_cast<std::size_t>(
      std::count_if(gangs.begin(), gangs.end(), [](const auto& each) { return each->admission; }));
}

void InProcess::await_snapshot() {
  constexpr auto kQuiet = std::chrono::seconds(5);  // longer than a snapshot takes
  drain();
  for (int seen = -1; std::exchange(seen, snapshots_) != snapshots_;)
    std::this_thread::sleep_for(kQuiet);
}

std::vector<double> InProcess::take_commits() {
  const std::lock_guard lock(mutex_);
  return std::exchange(commits_, {});
}

Program::Program(const std::string& binary, const std::string& folder) {
  std::filesystem::create_directories(folder);
  const std::string config = folder + "/config.yaml";
  std::ofstream(config) << "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nlog: {level: "
                           "warning}\nserver: {address: '"
                        << target().server
                        << "', metricsAddress: '', limits: {requestsPerSecond: 1000000}}\n";
  pid_ = fork();
  if (pid_ == 0) {
    execl(binary.c_str(), "tessera", "serve", "--config", config.c_str(), "--data-dir",
          folder.c_str(), nullptr);
    std::_Exit(1);
  }
  for (http::Client client(target());
       client.call({"GET", "/readyz"}).value_or(http::Response{0}).code != 200;) {
    if (waitpid(pid_, nullptr, WNOHANG) != 0) give_up(binary + " does not serve");
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

Program::~Program() {
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

http::Target Program::target() { return {"127.0.0.1:17272"}; }

void Program::post(http::Client& client, const std::string& path, std::string body) {
  const auto answer = client.call({"POST", path, {}, std::move(body)});
  if (!answer || answer->code > 201)
    give_up(answer ? answer->body.substr(0, 400) : answer.error().message);
}

}  // namespace tessera::bench
