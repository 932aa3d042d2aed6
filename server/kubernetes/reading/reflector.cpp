// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/reading/reflector.h"

#include <utility>

#include "server/http/curl_setup.h"
#include "server/kubernetes/reading/discovery.h"
#include "server/objects/canonical_text.h"
#include "server/service/log.h"
#include "topology/nodes/integer.h"

namespace tessera::kubernetes {
namespace {

/// A kind counts as failing once this many of its lists in a row have expired.
constexpr int kMostExpiredLists = 2;

/// The versions of one resource are numbers that grow.
std::uint64_t version_number(std::string_view version) {
  return static_cast<std::uint64_t>(topology::parse_integer(version).value_or(0));
}

std::uint64_t version_of(reader::Value object) {
  return version_number(object["metadata"]["resourceVersion"].text());
}

/// The token for the next page, if the list has its metadata before its items.
std::string token_before_items(std::string_view page) {
  constexpr std::size_t kHeadBytes = 2048;
  const std::size_t items = page.substr(0, kHeadBytes).find(R"(,"items":[)");
  reader::Document head;
  if (items == std::string_view::npos ||
      !live::read_shallow(std::string(page.substr(0, items)) + "}", head))
    return {};
  return std::string(head.root()["metadata"]["continue"].text());
}

/// Of a CustomResourceDefinition only its coming and going matters, and its schema is large.
void ask_for_less(const Resource& resource, const char* form, Request& request) {
  if (resource.kind == "CustomResourceDefinition")
    request.accept += std::string(";g=meta.k8s.io;v=v1;as=") + form;
}

}  // namespace

/// A task reads it. Until then, the reflector looks only at `is_read`.
struct Reflector::Page {
  std::string after;
  Answer answer;
  bool has_early_token = false, is_read = false;
  reader::Document document = {};
  std::vector<std::pair<reader::Value, Prepared>> items = {};

  void read(const Resource& resource, const ObjectSink& sink) {
    const bool is_good =
        (answer.ok() || answer.code == 410) && live::read_shallow(std::move(answer.body), document);
    if (!is_good) return document.clear();
    const reader::Value all = document.root()["items"];
    items.reserve(all.size());
    for (reader::Value item = all.first(); item; item = item.next())
      items.emplace_back(item, sink.prepare(resource, item));
  }
};

template <class Function>
auto Reflector::guarded(const Requests& requests, Function call) {
  return [weak = weak_from_this(), &requests, epoch = requests.epoch,
          call = std::move(call)](auto&&... arguments) {
    if (const auto self = weak.lock(); self && requests.epoch == epoch) call(arguments...);
  };
}

void Reflector::interrupt(Requests& requests) {
  ++requests.epoch;
  if (requests.open != 0) ports_.api.cancel(std::exchange(requests.open, 0));
  if (&requests == &watch_) return unread_.clear();
  pages_.clear();
  next_token_.clear();
}

void Reflector::later(Requests& requests, const Answer& failure, std::function<void()> call) {
  interrupt(requests);
  ports_.actor->post_after(requests.backoff.next(ports_.runtime, failure),
                           guarded(requests, std::move(call)));
}

void Reflector::set_state(State state) {
  if (std::exchange(state_, state) != state) ports_.state_changed();
}

void Reflector::list() {
  if (!is_failing()) state_ = State::kListing;  // A takeover does not wait for another timeout.
  restart_list();
}

void Reflector::catch_up() {
  constexpr std::size_t kFewPages = 8;  // These arrive sooner than a bookmark.
  if (is_listing() || known_.size() <= kFewPages * page_size_) return list();
  interrupt();
  state_ = State::kListing;
  Request request{"list", resource_.name(), resource_.path() + "?limit=1"};
  request.lane = Lane::kUnlimited;
  request.timeout = 10 * kSecond;
  list_.open =
      ports_.api.send(std::move(request), ports_.actor,
                      guarded(list_, [this](Answer& answer) { take_current_version(answer); }));
}

void Reflector::take_current_version(Answer& answer) {
  list_.open = 0;
  const bool is_read = answer.ok() && live::read_shallow(std::move(answer.body), document_);
  const std::uint64_t current = is_read ? version_of(document_.root()) : 0;
  // Versions go back if etcd is restored from a backup.
  if (current == 0 || current < version_number(version_)) return restart_list();
  awaited_version_ = current;
  watch();
  check_caught_up();
}

void Reflector::check_caught_up() {
  if (!awaited_version_ || version_number(version_) < *awaited_version_) return;
  awaited_version_.reset();
  set_state(State::kListed);
}

void Reflector::restart_list() {
  interrupt();
  awaited_version_.reset();
  if (!version_.empty()) ports_.relisted(resource_);
  ++lists_;
  deleted_.clear();
  ask_page("");
}

void Reflector::end() {
  interrupt();
  for (const auto& [key, known] : std::exchange(known_, {}))
    ports_.sink.erase(resource_, Name::of_key(key));
}

void Reflector::ask_page(const std::string& after) {
  asked_at_ = ports_.runtime.now();
  Request request = list_request(resource_, after);
  request.lane = Lane::kUnlimited;
  ask_for_less(resource_, "PartialObjectMetadataList", request);
  list_.open = ports_.api.send(
      std::move(request), ports_.actor,
      guarded(list_, [this, after](Answer& answer) { receive_page(after, answer); }));
}

/// The server sends the next page while earlier ones are read. Their number bounds the memory.
void Reflector::ask_next_page() {
  constexpr std::size_t kMostPages = 3;
  if (next_token_.empty() || pages_.size() >= kMostPages) return;
  ports_.sink.when_ready(
      guarded(list_, [this, token = std::exchange(next_token_, {})] { ask_page(token); }));
}

void Reflector::receive_page(const std::string& after, Answer& answer) {
  list_.open = 0;
  next_token_ = answer.ok() ? token_before_items(answer.body) : "";
  auto page = pages_.emplace_back(
      std::make_shared<Page>(Page{after, std::move(answer), !next_token_.empty()}));
  ask_next_page();
  const auto done = guarded(list_, [this, &own = *page] {
    own.is_read = true;
    take_pages();
  });
  ports_.runtime.compute([page = std::move(page), done, resource = resource_, &sink = ports_.sink,
                          actor = ports_.actor] {
    page->read(resource, sink);
    actor->post(done);
  });
}

void Reflector::take_pages() {
  while (!pages_.empty() && pages_.front()->is_read) {
    const std::shared_ptr<Page> page = std::move(pages_.front());
    pages_.pop_front();
    take_page(*page);
  }
}

void Reflector::take_page(Page& page) {
  if (page.answer.code == 410) return go_on_after_expiry(page);
  const reader::Value metadata = page.document.root()["metadata"];
  if (metadata["resourceVersion"].text().empty()) {
    later(list_, page.answer, [this, after = page.after] { ask_page(after); });
    return note_failed_list(page.answer);
  }
  failed_lists_ = 0;
  list_.backoff = {};
  if (expired_lists_ < kMostExpiredLists) failure_.clear();
  heard_at_ = ports_.runtime.now();
  const std::string_view next = metadata["continue"].text();
  if (!next.empty()) page_size_ = page.items.size();
  if (!page.has_early_token) next_token_ = next;
  ask_next_page();
  for (auto& [item, prepared] : page.items) take_item(item, std::move(prepared));
  if (page.after.empty()) {
    version_ = metadata["resourceVersion"].text();
    list_version_ = version_number(version_);
    watch();
  }
  if (next.empty()) end_list();
}

/// The watch, or the answer to a write, may have overtaken the list.
void Reflector::take_item(reader::Value item, Prepared&& prepared) {
  const Name name = name_of(item);
  std::string key = name.key();
  if (const auto gone = deleted_.find(key);
      gone != deleted_.end() && gone->second >= version_of(item))
    return;
  Known& known = known_[std::move(key)];
  if (known.list != lists_ || known.version < version_of(item))
    put(name, item, known, std::move(prepared));
  known.listed = true;
}

/// The API server offers a token for the rest of the list as it is now. The watch has the changes
/// since the first page.
void Reflector::go_on_after_expiry(const Page& page) {
  const std::string token(page.document.root()["metadata"]["continue"].text());
  if (!token.empty() && !page.after.empty()) {
    if (std::exchange(continued_list_, lists_) != lists_)
      server::write_log(
          server::LogLevel::kWarning,
          "the list of " + resource_.name() +
              " is so slow that its snapshot has expired, so it continues with newer pages");
    return later(list_, page.answer, [this, token] { ask_page(token); });
  }
  later(list_, page.answer, [this] { restart_list(); });
  if (++expired_lists_ < kMostExpiredLists) return;
  failure_ = "each list expires before its last page";
  set_state(State::kUnavailable);
}

void Reflector::note_failed_list(const Answer& answer) {
  constexpr int kMostFailures = 4;
  const bool hung = ports_.runtime.now() - asked_at_ >= 20 * kSecond;
  // A refused connection or credential says nothing about this kind.
  if ((answer.code == 0 && !hung) || answer.code == 401) return;
  const bool denied = answer.code == 403 || answer.code == 404;
  if (++failed_lists_ < kMostFailures && !hung && !denied) return;
  denied_ = denied || is_denied();
  failure_ = answer.message.empty() ? "the list is malformed" : answer.message;
  set_state(State::kUnavailable);
}

void Reflector::end_list() {
  complete_list_ = lists_;
  expired_lists_ = 0;
  failure_.clear();
  deleted_.clear();
  std::erase_if(known_, [&](const auto& each) {
    if (each.second.list == lists_ && (each.second.listed || each.second.version > list_version_))
      return false;
    ports_.sink.erase(resource_, Name::of_key(each.first));
    return true;
  });
  // A list after a broken watch does not change the state, but preemptions wait for its end.
  state_ = State::kListed;
  ports_.state_changed();
}

void Reflector::watch() {
  if (awaited_version_ > version_number(version_)) ports_.sink.provoke_event(resource_);
  // The server sends a bookmark about two seconds before a watch ends.
  const std::int64_t seconds = awaited_version_ ? 3 : 25 + ports_.runtime.random_up_to(10),
                     began = ports_.runtime.now();
  Request request{"watch", resource_.name(),
                  resource_.path() + "?watch=true&allowWatchBookmarks=true&resourceVersion=" +
                      http::escaped(version_) + "&timeoutSeconds=" + std::to_string(seconds)};
  request.lane = Lane::kUnlimited;
  request.timeout = (seconds + 10) * kSecond;  // a dead connection looks like a quiet one
  ask_for_less(resource_, "PartialObjectMetadata", request);
  request.pieces = [actor = ports_.actor, take = guarded(watch_, [this](const auto& bytes) {
                                            take_bytes(bytes);
                                          })](std::string_view piece) {
    actor->post([take, bytes = std::string(piece)] { take(bytes); });
  };
  watch_.open = ports_.api.send(
      std::move(request), ports_.actor,
      guarded(watch_, [this, began, seconds, from = version_](Answer& answer) {
        end_watch(answer, ports_.runtime.now() - began, seconds * kSecond, version_ != from);
      }));
}

/// `asked` is the time after which the server should have ended the watch.
void Reflector::end_watch(const Answer& answer, std::int64_t lasted, std::int64_t asked,
                          bool has_advanced) {
  watch_.open = 0;
  if (awaited_version_ && !has_advanced) return restart_list();
  if (lasted > std::min(10 * kSecond, asked / 2)) {
    watch_.backoff = {};
    if (answer.ok()) {
      heard_at_ = ports_.runtime.now();
      interrupt(watch_);
      return watch();
    }
  }
  // After any other failure, lists keep the objects current even if no watch ever works.
  const bool resumes = answer.ok() || answer.code == 401 || answer.code == 429 || answer.code == 0;
  retry_watch(answer, !resumes || lasted >= asked || age() > 2 * asked);
}

/// A list that is under way must end, so the watch is tried again until it has.
void Reflector::retry_watch(const Answer& failure, bool needs_list) {
  later(watch_, failure,
        [this, needs_list] { needs_list && !is_listing() ? restart_list() : watch(); });
}

void Reflector::take_bytes(const std::string& bytes) {
  std::size_t from = 0;
  for (std::size_t end = 0; (end = bytes.find('\n', from)) != std::string::npos; from = end + 1) {
    unread_.append(bytes, from, end - from);
    if (!unread_.empty() && !take_event(std::exchange(unread_, {}))) return retry_watch({}, true);
  }
  unread_.append(bytes, from);
  check_caught_up();
}

/// False: the watch cannot go on.
bool Reflector::take_event(std::string line) {
  if (!live::read_shallow(std::move(line), document_)) return false;
  const std::string_view type = document_.root()["type"].text();
  const reader::Value object = document_.root()["object"];
  const std::string_view version = object["metadata"]["resourceVersion"].text();
  if (type == "ERROR" || version.empty()) return false;
  version_ = version;
  heard_at_ = ports_.runtime.now();
  watch_.backoff = {};
  if (type == "BOOKMARK") return true;
  const Name name = name_of(object);
  const auto known = known_.find(name.key());
  // The versions of an earlier list say nothing, because they go back if etcd is restored.
  const bool is_current = known != known_.end() && known->second.list == lists_;
  if (is_current && known->second.version > version_of(object)) return true;
  if (type == "DELETED") {
    if (is_listing()) deleted_[name.key()] = version_of(object);
    if (known != known_.end()) known_.erase(known), ports_.sink.erase(resource_, name);
  } else if (!is_current || known->second.version != version_of(object) ||
             version_of(object) == 0) {
    put(name, object);
  }
  return true;
}

void Reflector::put(const Name& name, reader::Value object) {
  put(name, object, known_[name.key()], ports_.sink.prepare(resource_, object));
}

void Reflector::put(const Name& name, reader::Value object, Known& known, Prepared&& prepared) {
  known = {std::hash<std::string_view>()(object["metadata"]["uid"].text()), version_of(object),
           lists_, known.list == lists_ && known.listed};
  ports_.sink.put(resource_, name, object, std::move(prepared));
}

void Reflector::take_answer(std::string body) {
  if (!live::read_shallow(std::move(body), document_)) return;
  const reader::Value object = document_.root();
  if (object["kind"].text() != resource_.kind) return;
  const Name name = name_of(object);
  const auto known = known_.find(name.key());
  // If the watch has passed that version and the object is unknown, it has been deleted since.
  if (known == known_.end() ? version_of(object) > version_number(version_)
                            : version_of(object) >= known->second.version)
    put(name, object);
}

std::size_t Reflector::uid_hash(const Name& name) const {
  const auto known = known_.find(name.key());
  return known == known_.end() ? 0 : known->second.uid;
}

void Reflector::take_absence(const Name& name, std::size_t uid) {
  if (uid == 0 || uid_hash(name) != uid) return;
  known_.erase(name.key());
  ports_.sink.erase(resource_, name);
}

}  // namespace tessera::kubernetes
