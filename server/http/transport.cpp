// SPDX-License-Identifier: Apache-2.0
#include "server/http/transport.h"

#include <curl/curl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "server/http/clocks.h"
#include "server/http/curl_setup.h"
#include "server/http/no_proxy.h"

namespace tessera::http {

constexpr std::int64_t kNanosPerMilli = 1'000'000;
constexpr std::size_t kMostResponseBytes = std::size_t{1} << 30U;

struct Queued {
  std::uint64_t number = 0;
  Transport::Lane lane = Transport::Lane::kUrgent;
  Transport::Prepare prepare;
  Transport::Done done;
};

/// One request that has begun.
class Transfer {
 public:
  Transfer(CURLM* multi, Queued queued, Exchange exchange)
      : multi_(multi), queued_(std::move(queued)), exchange_(std::move(exchange)) {
    prepare_handle(curl_, exchange_.url);
    // Go's servers answer many small requests faster over HTTP/1.1 than over HTTP/2.
    curl_easy_setopt(curl_, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(curl_, CURLOPT_CUSTOMREQUEST, exchange_.method.c_str());
    if (!exchange_.body.empty()) {
      curl_easy_setopt(curl_, CURLOPT_POSTFIELDSIZE_LARGE,
                       static_cast<curl_off_t>(exchange_.body.size()));
      curl_easy_setopt(curl_, CURLOPT_POSTFIELDS, exchange_.body.data());
    }
    for (const std::string& line : exchange_.headers)
      headers_ = curl_slist_append(headers_, line.c_str());
    if (exchange_.channel) use(*exchange_.channel);
    curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, headers_);
    curl_easy_setopt(curl_, CURLOPT_TIMEOUT_MS, long{exchange_.timeout / kNanosPerMilli});
    curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, fault_.data());
    curl_easy_setopt(curl_, CURLOPT_WRITEFUNCTION, receive);
    curl_easy_setopt(curl_, CURLOPT_WRITEDATA, this);
    curl_easy_setopt(curl_, CURLOPT_PRIVATE, this);
    if (exchange_.accepts_gzip) curl_easy_setopt(curl_, CURLOPT_ACCEPT_ENCODING, "gzip");
    curl_multi_add_handle(multi_, curl_);
  }
  ~Transfer() {
    curl_multi_remove_handle(multi_, curl_);
    curl_easy_cleanup(curl_);
    curl_slist_free_all(headers_);
    curl_slist_free_all(connect_to_);
  }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  bool is_stream() const { return static_cast<bool>(exchange_.pieces); }
  const Queued& queued() const { return queued_; }
  void end(CURLcode code) {
    if (code != CURLE_OK)
      return queued_.done(
          fail(ErrorCode::kInternal, fault_[0] != '\0' ? fault_.data() : curl_easy_strerror(code)));
    read_head(curl_, response_);
    queued_.done(std::move(response_));
  }

 private:
  static std::size_t receive(char* data, std::size_t, std::size_t size, void* to) {
    Transfer& self = *static_cast<Transfer*>(to);
    if (self.exchange_.pieces && code_of(self.curl_) < 300) {
      self.exchange_.pieces({data, size});
    } else {
      self.response_.body.append(data, size);
    }
    return self.response_.body.size() > kMostResponseBytes ? 0 : size;
  }

  void use(const Channel& channel) {
    const auto set_pem = [&](CURLoption option, const std::string& pem) {
      curl_blob blob{const_cast<char*>(pem.data()), pem.size(), CURL_BLOB_NOCOPY};
      if (!pem.empty()) curl_easy_setopt(curl_, option, &blob);
    };
    set_pem(CURLOPT_CAINFO_BLOB, channel.authority);
    set_pem(CURLOPT_PROXY_CAINFO_BLOB, channel.authority);
    set_pem(CURLOPT_SSLCERT_BLOB, channel.certificate);
    set_pem(CURLOPT_SSLKEY_BLOB, channel.key);
    if (!channel.authority.empty()) {
      curl_easy_setopt(curl_, CURLOPT_CAINFO, nullptr);
      curl_easy_setopt(curl_, CURLOPT_CAPATH, nullptr);
    }
    if (channel.insecure) {
      curl_easy_setopt(curl_, CURLOPT_SSL_VERIFYPEER, 0L);
      curl_easy_setopt(curl_, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    if (!channel.server_name.empty()) use_server_name(channel.server_name);
    if (channel.proxy.empty()) return;
    curl_easy_setopt(curl_, CURLOPT_PROXY, channel.proxy.c_str());
    curl_easy_setopt(curl_, CURLOPT_NOPROXY, "");
  }

  /// libcurl takes the name for TLS from the URL. The connection, the header Host and NO_PROXY must
  /// still use the real host.
  void use_server_name(const std::string& name) {
    const std::string& url = exchange_.url;
    const UrlParts real = parts_of(url);
    const std::size_t path = std::min(url.find('/', std::strlen("https://")), url.size());
    const bool is_ipv6 = name.find(':') != std::string::npos && name[0] != '[';
    curl_easy_setopt(
        curl_, CURLOPT_URL,
        ("https://" + (is_ipv6 ? "[" + name + "]" : name) + ":" + real.port + url.substr(path))
            .c_str());
    connect_to_ = curl_slist_append(nullptr, ("::" + real.host + ":" + real.port).c_str());
    curl_easy_setopt(curl_, CURLOPT_CONNECT_TO, connect_to_);
    headers_ = curl_slist_append(
        headers_, ("Host: " + real.host + (real.port == "443" ? "" : ":" + real.port)).c_str());
    curl_easy_setopt(curl_, CURLOPT_NOPROXY, skips_proxy(no_proxy_list(), real) ? "*" : "");
  }

  CURLM* multi_;
  CURL* curl_ = curl_easy_init();
  Queued queued_;
  Exchange exchange_;
  curl_slist *headers_ = nullptr, *connect_to_ = nullptr;
  std::array<char, CURL_ERROR_SIZE> fault_{};
  Response response_;
};

/// It uses libcurl's socket interface, so that a quiet watch costs nothing when others are busy.
class Transport::Loop {
 public:
  explicit Loop(std::size_t most) : most_(most) {
    if (poll_ < 0 || wake_ < 0) throw std::system_error(errno, std::generic_category(), "epoll");
    epoll_event event{EPOLLIN, {.fd = wake_}};
    epoll_ctl(poll_, EPOLL_CTL_ADD, wake_, &event);
    curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, static_cast<long>(most) + 256L);
    curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, follow_socket);
    curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
    curl_multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, follow_timer);
    curl_multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
    thread_ = std::thread([this] { run(); });
  }
  ~Loop() {
    stop();
    curl_multi_cleanup(multi_);
    close(wake_);
    close(poll_);
  }

  std::uint64_t send(Lane lane, Prepare prepare, Done done) {
    const std::lock_guard lock(mutex_);
    if (stopped_) return 0;
    auto& queue = waiting_[static_cast<std::size_t>(lane)];
    if (queue.empty()) eventfd_write(wake_, 1);
    queue.push_back({++numbers_, lane, std::move(prepare), std::move(done)});
    return numbers_;
  }

  void cancel(std::uint64_t number) {
    const std::lock_guard lock(mutex_);
    for (auto& queue : waiting_)
      std::erase_if(queue, [&](const Queued& each) { return each.number == number; });
    cancelled_.push_back(number);
    eventfd_write(wake_, 1);
  }

  void stop() {
    decltype(waiting_) dropped;
    {
      const std::lock_guard lock(mutex_);
      stopped_ = true;
      dropped.swap(waiting_);
    }
    eventfd_write(wake_, 1);
    if (thread_.joinable()) thread_.join();
  }

 private:
  static int follow_socket(CURL*, curl_socket_t socket, int what, void* to, void*) {
    const int poll = static_cast<Loop*>(to)->poll_;
    epoll_event event{
        ((what & CURL_POLL_IN) != 0 ? EPOLLIN : 0U) | ((what & CURL_POLL_OUT) != 0 ? EPOLLOUT : 0U),
        {.fd = socket}};
    if (what == CURL_POLL_REMOVE) {
      epoll_ctl(poll, EPOLL_CTL_DEL, socket, nullptr);
    } else if (epoll_ctl(poll, EPOLL_CTL_MOD, socket, &event) != 0) {
      epoll_ctl(poll, EPOLL_CTL_ADD, socket, &event);
    }
    return 0;
  }

  static int follow_timer(CURLM*, long milliseconds, void* to) {
    static_cast<Loop*>(to)->due_ =
        milliseconds < 0 ? INT64_MAX : steady_nanoseconds() + milliseconds * kNanosPerMilli;
    return 0;
  }

  std::optional<Queued> next() {
    const std::lock_guard lock(mutex_);
    for (auto& queue : waiting_) {
      if (queue.empty() || (queue.front().lane != Lane::kUnlimited && counted_ >= most_)) continue;
      Queued first = std::move(queue.front());
      queue.pop_front();
      return first;
    }
    return std::nullopt;
  }

  void begin(Queued&& queued) {
    Result<Exchange> exchange = queued.prepare();
    if (!exchange) return queued.done(fail(exchange.error()));
    if (queued.lane != Lane::kUnlimited) ++counted_;
    const std::uint64_t number = queued.number;
    open_.try_emplace(number, multi_, std::move(queued), *std::move(exchange));
  }

  void drop(std::uint64_t number) {
    const auto found = open_.extract(number);
    if (found && found.mapped().queued().lane != Lane::kUnlimited) --counted_;
  }

  /// False: the loop must end.
  bool take_calls() {
    std::vector<std::uint64_t> cancelled;
    {
      const std::lock_guard lock(mutex_);
      if (stopped_) return false;
      cancelled.swap(cancelled_);
    }
    for (const std::uint64_t number : cancelled) drop(number);
    while (std::optional<Queued> queued = next()) begin(*std::move(queued));
    return true;
  }

  /// Waking costs more than an event does. While only streams are open, the events that follow a
  /// first one are therefore read together. A new request ends the pause.
  void let_events_gather() const {
    constexpr int kMilliseconds = 20;
    epoll_event event{};
    pollfd call{wake_, POLLIN, 0};
    const auto is_stream = [](const auto& each) { return each.second.is_stream(); };
    const bool is_timer_far = due_ - steady_nanoseconds() > kMilliseconds * kNanosPerMilli;
    if (counted_ == 0 && is_timer_far && !open_.empty() &&
        std::all_of(open_.begin(), open_.end(), is_stream) && epoll_wait(poll_, &event, 1, 0) == 0)
      poll(&call, 1, kMilliseconds);
  }

  void await_sockets() {
    std::array<epoll_event, 64> events{};
    const std::int64_t wait =
        std::clamp<std::int64_t>(due_ - steady_nanoseconds(), 0, 60'000 * kNanosPerMilli);
    const int ready = epoll_wait(poll_, events.data(), events.size(),
                                 static_cast<int>((wait + kNanosPerMilli - 1) / kNanosPerMilli));
    int running = 0;
    for (int i = 0; i < ready; ++i) {
      const int file = events[static_cast<std::size_t>(i)].data.fd;
      if (eventfd_t count = 0; file == wake_) {
        eventfd_read(wake_, &count);
      } else {
        curl_multi_socket_action(multi_, file, 0, &running);
      }
    }
    if (steady_nanoseconds() < due_) return;
    due_ = steady_nanoseconds() + 1000 * kNanosPerMilli;  // unless libcurl names another time
    curl_multi_socket_action(multi_, CURL_SOCKET_TIMEOUT, 0, &running);
  }

  void run() {
    while (take_calls()) {
      let_events_gather();
      await_sockets();
      for (int left = 0; const CURLMsg* message = curl_multi_info_read(multi_, &left);) {
        Transfer* transfer = nullptr;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
        transfer->end(message->data.result);
        drop(transfer->queued().number);
      }
    }
    open_.clear();
  }

  const std::size_t most_;
  const int poll_ = epoll_create1(EPOLL_CLOEXEC), wake_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);

  std::mutex mutex_;
  std::array<std::deque<Queued>, 3> waiting_;  // by lane
  std::vector<std::uint64_t> cancelled_;
  std::uint64_t numbers_ = 0;
  bool stopped_ = false;

  // Of the thread.
  CURLM* multi_ = curl_multi_init();
  std::map<std::uint64_t, Transfer> open_;
  std::size_t counted_ = 0;
  std::int64_t due_ = INT64_MAX;
  std::thread thread_;
};

Transport::Transport(std::size_t most) : loop_(std::make_unique<Loop>(most)) {}
Transport::~Transport() = default;

std::uint64_t Transport::send(Lane lane, Prepare prepare, Done done) {
  return loop_->send(lane, std::move(prepare), std::move(done));
}

void Transport::cancel(std::uint64_t number) { loop_->cancel(number); }
void Transport::stop() { loop_->stop(); }

}  // namespace tessera::http
