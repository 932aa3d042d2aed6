// SPDX-License-Identifier: Apache-2.0
#include "server/http/client.h"

#include <curl/curl.h>

#include <array>
#include <memory>

#include "server/http/curl_setup.h"

namespace tessera::http {
namespace {

constexpr std::string_view kUnixScheme = "unix:";

struct Receiver {
  CURL* curl;
  const Client::Pieces& pieces;
  Response response = {};
  bool stopped = false;
  std::exception_ptr thrown = {};  // no exception may pass through libcurl
};

std::size_t receive_piece(char* data, std::size_t, std::size_t size, void* to) {
  Receiver& receiver = *static_cast<Receiver*>(to);
  try {
    if (receiver.pieces && code_of(receiver.curl) < 300) {
      receiver.stopped = !receiver.pieces({data, size});
    } else {
      receiver.response.body.append(data, size);
    }
  } catch (...) {
    receiver.thrown = std::current_exception();
  }
  return receiver.stopped || receiver.thrown ? 0 : size;
}

}  // namespace

std::string target_of(const Request& request) {
  std::string target = request.encoded ? request.path : escaped(request.path, "/");
  char between = '?';
  for (const auto& [key, value] : request.query) {
    if (!value.empty()) target += std::exchange(between, '&') + key + "=" + escaped(value);
  }
  return target;
}

Client::Client(Target target) : target_(std::move(target)), curl_(curl_easy_init()) {
  if (curl_ == nullptr) throw std::bad_alloc();
}

Client::~Client() { curl_easy_cleanup(curl_); }

std::string Client::url_of(const Request& request) const {
  std::string url = target_.server.starts_with(kUnixScheme) ? "localhost" : target_.server;
  if (url.find("://") == std::string::npos)
    url = (target_.authority_file.empty() ? "http://" : "https://") + url;
  if (url.ends_with('/')) url.pop_back();
  return url + target_of(request);
}

Result<Response> Client::call(const Request& request, const Pieces& pieces) {
  curl_easy_reset(curl_);
  prepare_handle(curl_, url_of(request));
  const auto set_text = [&](CURLoption option, const std::string& text) {
    if (!text.empty()) curl_easy_setopt(curl_, option, text.c_str());
  };
  if (target_.server.starts_with(kUnixScheme))
    set_text(CURLOPT_UNIX_SOCKET_PATH, target_.server.substr(kUnixScheme.size()));
  set_text(CURLOPT_CAINFO, target_.authority_file);
  if (!target_.authority_file.empty()) curl_easy_setopt(curl_, CURLOPT_CAPATH, nullptr);
  set_text(CURLOPT_SSLCERT, target_.certificate_file);
  set_text(CURLOPT_SSLKEY, target_.key_file);
  set_text(CURLOPT_CUSTOMREQUEST, request.method);
  if (request.parameter("watch").empty() && request.path.find("watch=") == std::string::npos) {
    curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_TIME, target_.silence_seconds);
  }
  if (request.method != "GET") {
    // libcurl repeats a request if a reused connection ends before the answer.
    curl_easy_setopt(curl_, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body.size()));
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDS, request.body.data());
  }
  curl_slist* list = nullptr;
  for (const std::string& line :
       {"Content-Type: " +
            (request.content_type.empty() ? "application/json" : request.content_type),
        "Accept:" + request.accept,
        "Authorization:" + (target_.token.empty() ? "" : " Bearer " + target_.token)})
    list = curl_slist_append(list, line.c_str());
  const std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers(list,
                                                                            curl_slist_free_all);
  std::array<char, CURL_ERROR_SIZE> fault{};
  Receiver receiver{curl_, pieces};
  curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, list);
  curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, fault.data());
  curl_easy_setopt(curl_, CURLOPT_WRITEFUNCTION, receive_piece);
  curl_easy_setopt(curl_, CURLOPT_WRITEDATA, &receiver);
  const CURLcode code = curl_easy_perform(curl_);
  curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, nullptr);
  if (receiver.thrown) std::rethrow_exception(receiver.thrown);
  if (code != CURLE_OK && !receiver.stopped) {
    long sent = 0;
    curl_easy_getinfo(curl_, CURLINFO_REQUEST_SIZE, &sent);
    return fail(code == CURLE_COULDNT_CONNECT ? ErrorCode::kNotFound : ErrorCode::kInternal,
                std::string(fault[0] != '\0' ? fault.data() : curl_easy_strerror(code)) +
                    (request.method != "GET" && sent > 0 ? "; the outcome is unknown" : ""));
  }
  read_head(curl_, receiver.response);
  return std::move(receiver.response);
}

}  // namespace tessera::http
