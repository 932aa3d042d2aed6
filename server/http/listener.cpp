// SPDX-License-Identifier: Apache-2.0
#include "server/http/listener.h"

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <unordered_map>
#include <unordered_set>

#include "server/http/clocks.h"
#include "server/http/peer.h"
#include "topology/text/wording.h"

namespace tessera::http {
namespace {

constexpr std::size_t kConnectionBytes = 64 * std::size_t{1024};
/// The bodies that are being received may together have so many times the size of the largest.
constexpr std::size_t kBodiesAtOnce = 4;
/// One batch may overflow a stream, so a client has so many nanoseconds to read on.
constexpr std::int64_t kLongestStall = 1'000'000'000;

std::string header_of(MHD_Connection* connection, const char* name) {
  const char* value = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
  return value == nullptr ? "" : value;
}

int socket_of(MHD_Connection* connection) {
  return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

Request head_of(MHD_Connection* connection, const char* method, const char* path) {
  constexpr std::string_view kBearer = "bearer ";
  Request out{method, path};
  MHD_get_connection_values(
      connection, MHD_GET_ARGUMENT_KIND,
      [](void* to, MHD_ValueKind, const char* key, const char* value) {
        // Of a repeated parameter the first value counts, as in Kubernetes.
        std::string& kept = static_cast<Request*>(to)->query[key];
        if (kept.empty() && value != nullptr) kept = value;
        return MHD_YES;
      },
      &out);
  const std::string type = header_of(connection, "Content-Type");
  out.content_type = lower_case(type.substr(0, type.find_first_of("; ")));
  out.accept = header_of(connection, "Accept");
  out.host = lower_case(header_of(connection, "Host"));
  out.origin = lower_case(header_of(connection, "Origin"));
  out.fetch_site = header_of(connection, "Sec-Fetch-Site");
  int family = AF_UNSPEC;
  socklen_t size = sizeof family;
  getsockopt(socket_of(connection), SOL_SOCKET, SO_DOMAIN, &family, &size);
  out.over_unix_socket = family == AF_UNIX;
  const std::string authorization = header_of(connection, "Authorization");
  if (lower_case(authorization).starts_with(kBearer))
    out.token = authorization.substr(kBearer.size());
  return out;
}

/// The library hands over C strings, so a decoded NUL would cut a name. Such a text stays encoded.
std::size_t unescape(void*, MHD_Connection*, char* text) {
  return std::strstr(text, "%00") != nullptr ? std::strlen(text) : MHD_http_unescape(text);
}

gnutls_session_t session_of(MHD_Connection* connection) {
  return static_cast<gnutls_session_t>(
      MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session);
}

bool has_trusted_certificate(MHD_Connection* connection) {
  unsigned faults = 0;
  unsigned char purpose[] = GNUTLS_KP_TLS_WWW_CLIENT;
  gnutls_typed_vdata_st needed{GNUTLS_DT_KEY_PURPOSE_OID, purpose, 0};
  return gnutls_certificate_verify_peers(session_of(connection), &needed, 1, &faults) == 0 &&
         faults == 0;
}

gnutls_datum_t datum_of(const std::string& text) {
  return {reinterpret_cast<unsigned char*>(const_cast<char*>(text.data())),
          static_cast<unsigned>(text.size())};
}

using Credentials = std::shared_ptr<gnutls_certificate_credentials_st>;

Result<Credentials> credentials_of(const Tls& tls) {
  gnutls_certificate_credentials_t made = nullptr;
  gnutls_certificate_allocate_credentials(&made);
  Credentials credentials(made, gnutls_certificate_free_credentials);
  const gnutls_datum_t chain = datum_of(tls.certificate), secret = datum_of(tls.key),
                       trusted = datum_of(tls.client_authority);
  if (const int code =
          gnutls_certificate_set_x509_key_mem(made, &chain, &secret, GNUTLS_X509_FMT_PEM);
      code < 0)
    return fail(ErrorCode::kInvalidInput,
                std::string("certFile and keyFile: ") + gnutls_strerror(code));
  if (!tls.client_authority.empty() &&
      gnutls_certificate_set_x509_trust_mem(made, &trusted, GNUTLS_X509_FMT_PEM) <= 0)
    return fail(ErrorCode::kInvalidInput, "clientCAFile holds no certificate");
  return credentials;
}

}  // namespace

Result<void> Tls::check() const {
  return credentials_of(*this).transform([](const Credentials&) {});
}

class Listener::State {
  friend class Listener;

  struct Client {
    Credentials credentials;  // The connection uses them until it ends.
    bool is_stranger = true;
  };

  /// One request and its response. It lives as long as libmicrohttpd knows the request.
  struct Exchange {
    State* state;
    MHD_Connection* connection;
    Request request;
    std::size_t received = 0;  // bytes that count in receiving_
    bool handled = false;
    // Under the mutex.
    std::function<Response()> answer = {};
    bool suspended = false, gone = false;
    // Of a stream.
    std::shared_ptr<Stream> stream = {};
    Stream::State last = Stream::State::kMore;
    std::string piece = {};
    std::size_t sent = 0;
    std::atomic<std::int64_t> read_at = 0;  // when the library last asked for more
  };

 public:
  State(Address address, ListenerOptions options, Handler& handler)
      : address_(std::move(address)), options_(std::move(options)), handler_(handler) {}

 private:
  bool start(int socket) {
    const auto number = [](auto value) { return static_cast<std::intptr_t>(value); };
    std::vector<MHD_OptionItem> items = {
        {MHD_OPTION_LISTEN_SOCKET, socket, nullptr},
        {MHD_OPTION_THREAD_POOL_SIZE, options_.threads > 1 ? options_.threads : 0, nullptr},
        {MHD_OPTION_CONNECTION_LIMIT, options_.connections, nullptr},
        {MHD_OPTION_CONNECTION_MEMORY_LIMIT, number(kConnectionBytes), nullptr},
        {MHD_OPTION_CONNECTION_TIMEOUT,
         std::max<std::intptr_t>(1, options_.timeout / 1'000'000'000), nullptr},
        {MHD_OPTION_UNESCAPE_CALLBACK, reinterpret_cast<std::intptr_t>(&unescape), nullptr},
        {MHD_OPTION_NOTIFY_COMPLETED, reinterpret_cast<std::intptr_t>(&on_completed), this},
        {MHD_OPTION_NOTIFY_CONNECTION, reinterpret_cast<std::intptr_t>(&on_connection), this}};
    unsigned flags = MHD_USE_EPOLL_INTERNAL_THREAD | MHD_ALLOW_SUSPEND_RESUME;
    if (Tls& tls = options_.tls; !tls.certificate.empty()) {
      static std::string versions =
          "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1:-AES-128-CBC:-AES-256-CBC:-SHA1:-RSA";
      flags |= MHD_USE_TLS;
      items.push_back({MHD_OPTION_HTTPS_PRIORITIES, 0, versions.data()});
      items.push_back({MHD_OPTION_HTTPS_MEM_CERT, 0, tls.certificate.data()});
      items.push_back({MHD_OPTION_HTTPS_MEM_KEY, 0, tls.key.data()});
      if (!tls.client_authority.empty())
        items.push_back({MHD_OPTION_HTTPS_MEM_TRUST, 0, tls.client_authority.data()});
    }
    items.push_back({MHD_OPTION_END, 0, nullptr});
    daemon_ = MHD_start_daemon(flags, 0, nullptr, nullptr, &on_request, this, MHD_OPTION_ARRAY,
                               items.data(), MHD_OPTION_END);
    return daemon_ != nullptr;
  }

  static void on_connection(void* self, MHD_Connection* connection, void**,
                            MHD_ConnectionNotificationCode code) {
    State& state = *static_cast<State*>(self);
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
      state.admit(connection);
      return state.await_request(connection);
    }
    const std::lock_guard lock(state.mutex_);
    state.deadlines_.erase(connection);
    state.connections_.erase(connection);
  }

  void admit(MHD_Connection* connection) {
    const bool is_stranger = !is_trusted_peer(socket_of(connection));
    const std::lock_guard lock(mutex_);
    connections_[connection] = {renewed_, is_stranger};
    if (renewed_)
      gnutls_credentials_set(session_of(connection), GNUTLS_CRD_CERTIFICATE, renewed_.get());
    if (!options_.sheds_idle || connections_.size() < options_.connections || deadlines_.empty())
      return;
    const auto oldest =
        std::min_element(deadlines_.begin(), deadlines_.end(),
                         [](const auto& a, const auto& b) { return a.second < b.second; });
    shutdown(socket_of(oldest->first), SHUT_RDWR);
    deadlines_.erase(oldest);
  }

  bool is_of_stranger(MHD_Connection* connection) {
    const std::lock_guard lock(mutex_);
    return connections_.at(connection).is_stranger;
  }

  void await_request(MHD_Connection* connection) {
    const std::lock_guard lock(mutex_);
    deadlines_[connection] = steady_nanoseconds() + options_.timeout;
  }

  static void on_completed(void* self, MHD_Connection* connection, void** slot,
                           MHD_RequestTerminationCode) {
    State& state = *static_cast<State*>(self);
    const std::unique_ptr<Exchange> exchange(static_cast<Exchange*>(std::exchange(*slot, nullptr)));
    if (!exchange) return;
    state.receiving_ -= exchange->received;
    state.await_request(connection);
    const std::lock_guard lock(state.mutex_);
    state.streams_.erase(exchange.get());
    if (exchange->handled && --state.answering_ == 0) state.idle_.notify_all();
  }

  static MHD_Result on_request(void* self, MHD_Connection* connection, const char* path,
                               const char* method, const char*, const char* data, std::size_t* size,
                               void** slot) {
    State& state = *static_cast<State*>(self);
    try {
      if (*slot == nullptr) {
        *slot = new Exchange{&state, connection, head_of(connection, method, path)};
        return state.begin(*static_cast<Exchange*>(*slot));
      }
      Exchange& exchange = *static_cast<Exchange*>(*slot);
      if (*size == 0) return state.answer(exchange);
      state.receive(exchange, {data, std::exchange(*size, 0)});
      return MHD_YES;
    } catch (const std::exception& error) {
      return *slot == nullptr
                 ? MHD_NO
                 : send(*static_cast<Exchange*>(*slot), state.handler_.refusal(500, error.what()));
    }
  }

  Response too_large() {
    return handler_.refusal(413, "a request may have " +
                                     std::to_string(handler_.most_body_bytes()) +
                                     " bytes (server.limits.maxBodyBytes)");
  }

  /// The client hears of it when it has sent the rest.
  void refuse(Exchange& exchange, Response response) {
    exchange.answer = [response = std::move(response)] { return response; };
    std::string().swap(exchange.request.body);
    receiving_ -= std::exchange(exchange.received, 0);
  }

  MHD_Result begin(Exchange& exchange) {
    const std::string length = header_of(exchange.connection, "Content-Length");
    if (std::strtoull(length.c_str(), nullptr, 10) > handler_.most_body_bytes())
      return send(exchange, too_large());
    exchange.request.lacks_certificate =
        !options_.tls.client_authority.empty() && !has_trusted_certificate(exchange.connection);
    exchange.request.is_of_stranger = is_of_stranger(exchange.connection);
    if (std::optional<Response> refused = handler_.screen(exchange.request))
      refuse(exchange, *std::move(refused));
    return MHD_YES;
  }

  void receive(Exchange& exchange, std::string_view data) {
    if (exchange.answer) return;
    const std::size_t most = handler_.most_body_bytes();
    exchange.received += data.size();
    const std::size_t all = receiving_ += data.size();
    if (exchange.received > most) return refuse(exchange, too_large());
    if (all > kBodiesAtOnce * most)
      return refuse(exchange,
                    handler_.refusal(429, "too many large requests come at once: try again"));
    exchange.request.body += data;
  }

  MHD_Result answer(Exchange& exchange) {
    std::unique_lock lock(mutex_);
    if (!std::exchange(exchange.handled, true)) {
      ++answering_;
      deadlines_.erase(exchange.connection);
      receiving_ -= std::exchange(exchange.received, 0);
      if (!exchange.answer) {
        lock.unlock();
        handler_.handle(std::move(exchange.request),
                        [this, &exchange](std::function<Response()> make) {
                          const std::lock_guard held(mutex_);
                          exchange.answer = std::move(make);
                          resume(exchange);
                        });
        lock.lock();
      }
    }
    if (!exchange.answer) {
      suspend(exchange);
      return MHD_YES;
    }
    lock.unlock();
    return send(exchange, std::exchange(exchange.answer, {})());
  }

  static void suspend(Exchange& exchange) {
    exchange.suspended = true;
    MHD_suspend_connection(exchange.connection);
  }
  static void resume(Exchange& exchange) {
    if (std::exchange(exchange.suspended, false)) MHD_resume_connection(exchange.connection);
  }

  static MHD_Result send(Exchange& exchange, Response response) {
    if ((exchange.stream = std::move(response.stream))) {
      const std::lock_guard lock(exchange.state->mutex_);
      exchange.state->streams_.insert(&exchange);
    }
    MHD_Response* made =
        exchange.stream ? MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, kConnectionBytes,
                                                            &on_read, &exchange, nullptr)
                        : MHD_create_response_from_buffer(
                              response.body.size(), response.body.data(), MHD_RESPMEM_MUST_COPY);
    MHD_add_response_header(made, "Content-Type", response.content_type.c_str());
    for (const auto& [name, value] : response.headers)
      MHD_add_response_header(made, name.c_str(), value.c_str());
    const MHD_Result queued =
        MHD_queue_response(exchange.connection, static_cast<unsigned>(response.code), made);
    MHD_destroy_response(made);
    return queued;
  }

  static ssize_t on_read(void* of, std::uint64_t, char* buffer, std::size_t room) {
    using enum Stream::State;
    Exchange& exchange = *static_cast<Exchange*>(of);
    exchange.read_at = steady_nanoseconds();
    while (exchange.sent == exchange.piece.size()) {
      if (exchange.last == kFails) return MHD_CONTENT_READER_END_WITH_ERROR;
      if (exchange.last == kEnds) return MHD_CONTENT_READER_END_OF_STREAM;
      if (exchange.last == kWaits && exchange.state->waits(exchange)) return 0;
      if (exchange.last == kEnds) continue;
      std::string().swap(exchange.piece);
      exchange.sent = 0;
      try {
        exchange.last = exchange.stream->next(exchange.piece);
      } catch (const std::exception&) {
        exchange.last = kFails;
      }
    }
    const std::size_t size = exchange.piece.copy(buffer, room, exchange.sent);
    exchange.sent += size;
    return static_cast<ssize_t>(size);
  }

  /// Suspends a stream that has nothing to send. False: it goes on, or ends.
  bool waits(Exchange& exchange) {
    const std::lock_guard lock(mutex_);
    if (exchange.gone || stopping_) exchange.last = Stream::State::kEnds;
    if (exchange.last == Stream::State::kEnds || exchange.stream->ready()) return false;
    const int yes = 1;  // sends the headers, which the library holds back for the body
    setsockopt(socket_of(exchange.connection), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    waiting_.push_back(&exchange);
    suspend(exchange);
    return true;
  }

  /// Under the mutex.
  template <class Test>
  void resume_if(Test test) {
    std::erase_if(waiting_, [&](Exchange* each) {
      if (!test(*each)) return false;
      resume(*each);
      return true;
    });
  }

  const Address address_;
  ListenerOptions options_;
  Handler& handler_;
  MHD_Daemon* daemon_ = nullptr;
  std::atomic<std::size_t> receiving_ = 0;

  std::mutex mutex_;
  std::unordered_map<MHD_Connection*, std::int64_t> deadlines_;  // of those that owe a request
  Credentials renewed_;  // It is null while the first certificate holds.
  std::unordered_map<MHD_Connection*, Client> connections_;
  std::unordered_set<Exchange*> streams_;
  std::vector<Exchange*> waiting_;  // suspended streams
  std::size_t answering_ = 0;
  std::condition_variable idle_;
  bool stopping_ = false;
};

Listener::Listener(std::unique_ptr<State> state) : state_(std::move(state)) {}

Result<std::unique_ptr<Listener>> Listener::start(const Address& address, ListenerOptions options,
                                                  Handler& handler) {
  const Result<int> socket = address.listen();
  if (!socket) return fail(socket.error());
  auto state = std::make_unique<State>(address, std::move(options), handler);
  if (!state->start(*socket))
    return fail(ErrorCode::kNoRoom,
                std::string("the listener cannot start: ") + std::strerror(errno));
  return std::unique_ptr<Listener>(new Listener(std::move(state)));
}

Listener::~Listener() {
  {
    std::unique_lock lock(state_->mutex_);
    state_->stopping_ = true;
    state_->resume_if([](const State::Exchange&) { return true; });
    state_->idle_.wait_for(lock, std::chrono::seconds(2), [&] { return state_->answering_ == 0; });
  }
  MHD_stop_daemon(state_->daemon_);
  state_->address_.remove();
}

void Listener::renew(const Tls& tls) {
  if (state_->options_.tls.certificate.empty()) return;
  const Result<Credentials> credentials = credentials_of(tls);
  const std::lock_guard lock(state_->mutex_);
  if (credentials) state_->renewed_ = *credentials;
}

void Listener::wake_streams() {
  const std::lock_guard lock(state_->mutex_);
  state_->resume_if([](State::Exchange& each) { return each.stream->ready(); });
}

void Listener::sweep() {
  const std::lock_guard lock(state_->mutex_);
  // The library looks at no suspended connection, and waits for ever for a client that sends a byte
  // now and then.
  state_->resume_if([](State::Exchange& each) {
    pollfd socket{socket_of(each.connection), POLLRDHUP, 0};
    each.gone = poll(&socket, 1, 0) > 0;
    return each.gone || each.stream->ready();
  });
  const std::int64_t now = steady_nanoseconds();
  for (const auto& [connection, deadline] : state_->deadlines_) {
    if (deadline < now) shutdown(socket_of(connection), SHUT_RDWR);
  }
  for (const State::Exchange* each : state_->streams_) {
    pollfd socket{socket_of(each->connection), POLLOUT, 0};
    if (now - each->read_at > kLongestStall && poll(&socket, 1, 0) == 0 &&
        each->stream->overflows())
      shutdown(socket.fd, SHUT_RDWR);
  }
}

}  // namespace tessera::http
