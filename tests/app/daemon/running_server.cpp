// SPDX-License-Identifier: Apache-2.0
#include "tests/app/daemon/running_server.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <nlohmann/json.hpp>

namespace tessera::app_test {
namespace {

/// Tests run side by side, and all of 127/8 is loopback.
std::string own_loopback() {
  const auto pid = static_cast<unsigned>(getpid());
  return "127." + std::to_string(1 + (pid >> 16U)) + "." + std::to_string(pid >> 8U & 255U) + "." +
         std::to_string(pid & 255U);
}

}  // namespace

std::string rack_nodes(int count) {
  std::string text;
  for (int i = 0; i < count; ++i) {
    const std::string name = "n" + std::to_string(i);
    text +=
        R"({"apiVersion":"v1","kind":"Node","metadata":{"name":")" + name +
        R"(","labels":{"kubernetes.io/hostname":")" + name + R"(","nvidia.com/gpu.clique":"r)" +
        std::to_string(i / 4) +
        R"("}},"status":{"allocatable":{"nvidia.com/gpu":"4","pods":"9"},"conditions":[{"type":"Ready","status":"True"}]}})"
        "\n";
  }
  return text;
}

std::string rack_job(const std::string& name, int pods, int gpus, const std::string& mark) {
  return R"({"apiVersion":"batch/v1","kind":"Job","metadata":{"name":")" + name +
         R"(","labels":{"kueue.x-k8s.io/queue-name":"q","mark":")" + mark +
         R"("}},"spec":{"parallelism":)" + std::to_string(pods) +
         R"(,"template":{"metadata":{"annotations":{"kueue.x-k8s.io/podset-required-topology":"nvidia.com/gpu.clique"}},)"
         R"("spec":{"containers":[{"name":"c","resources":{"limits":{"nvidia.com/gpu":")" +
         std::to_string(gpus) + "\"}}}]}}}}\n";
}

RunningServer::RunningServer(const std::string& server, const std::string& rest)
    : host(own_loopback()) {
  configure(server, rest);
}

RunningServer::~RunningServer() { end(SIGKILL); }

void RunningServer::configure(const std::string& server, const std::string& rest) const {
  scratch.file("config.yaml",
               "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nserver: {address: '" + host +
                   ":7272', metricsAddress: ''" + server + "}\n" +
                   (rest.starts_with("store") ? "" : "store: {dataDir: " + data + "}\n") + rest);
}

bool RunningServer::start(std::vector<std::string> command) {
  if (!read_file(config).contains("dataDir")) {
    log = "the configuration lacks store.dataDir, so the server would use the machine's own folder";
    return false;
  }
  if (command.empty()) command = {TESSERA_BINARY, "serve", "--config", config};
  std::vector<char*> words;
  for (std::string& each : command) words.push_back(each.data());
  words.push_back(nullptr);
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return false;
  pid_ = fork();
  if (pid_ == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);  // a test that is killed leaves no server
    dup2(ends[1], STDERR_FILENO);
    execve(words[0], words.data(), &words.back());
    _exit(1);
  }
  close(ends[1]);
  stderr_ = fdopen(ends[0], "r");
  log.clear();
  return await_line("ready at");
}

bool RunningServer::await_line(const std::string& words) {
  std::array<char, 4096> line{};
  while (std::fgets(line.data(), line.size(), stderr_) != nullptr) {
    log += line.data();
    if (std::string_view(line.data()).find(words) != std::string_view::npos) return true;
  }
  return false;
}

void RunningServer::signal(int number) const {
  if (pid_ > 0) kill(pid_, number);
}

int RunningServer::end(int signal_number) {
  if (pid_ == 0) return -1;
  signal(signal_number);
  await_line("no line has these words");
  std::fclose(stderr_);
  int status = 0;
  waitpid(std::exchange(pid_, 0), &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

http::Response RunningServer::call(const http::Request& request) const {
  return http::Client(target).call(request).value_or(http::Response{0});
}

api::Json RunningServer::get(const std::string& path) const {
  http::Request request{"GET", path};
  request.encoded = true;
  return api::json_of(call(request).body);
}

Answer RunningServer::run(std::vector<std::string> arguments, const std::string& input) const {
  arguments.insert(arguments.end(), {"--server", target.server});
  return tessera(arguments, input);
}

}  // namespace tessera::app_test
