// SPDX-License-Identifier: Apache-2.0
// Reflector: lists and watches one resource, and tells a sink of each object that changes or goes.
//
// The watch begins with the first page of a list, so a list that outlasts its snapshot can go on
// with newer pages, and still misses no change.
//
// Answers to writes count at once too. An object is never told in an older version than before,
// unless a new list says so. All calls come from actors that share a thread.
//
// For each object, the higher version wins. Until the list ends, the reflector also keeps the
// version of each deletion, so that an older page cannot bring an object back.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>

#include "model/document/value.h"
#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/ports/resource.h"
#include "server/kubernetes/reading/prepared.h"

namespace tessera::kubernetes {

class ObjectSink {
 public:
  virtual ~ObjectSink() = default;
  /// Any thread may call this, and only this.
  virtual Prepared prepare(const Resource&, reader::Value) const { return {}; }
  /// Calls `ask` when the sink has room for another page.
  virtual void when_ready(const std::function<void()>& ask) { ask(); }
  virtual void put(const Resource& resource, const Name& name, reader::Value object,
                   Prepared&& prepared) = 0;
  /// A watch waits for any new event of the resource. The sink may cause one.
  virtual void provoke_event(const Resource&) {}
  virtual void erase(const Resource& resource, const Name& name) = 0;
};

class Reflector : public std::enable_shared_from_this<Reflector> {
 public:
  enum class State : std::uint8_t {
    kListing,      // since the last call of list() or catch_up()
    kUnavailable,  // forbidden, not served, or several lists have failed; it tries again
    kListed,
  };
  struct Ports {
    Runtime& runtime;
    ApiClient& api;
    ActorPtr actor;
    ObjectSink& sink;
    std::function<void()> state_changed;
    std::function<void(const Resource&)> relisted;
  };

  Reflector(Resource resource, Ports ports)
      : resource_(std::move(resource)), ports_(std::move(ports)) {}

  const Resource& resource() const { return resource_; }
  State state() const { return state_; }
  /// Returns true from the time that it becomes unavailable until it gets a page again. If its
  /// lists keep expiring, that lasts until one ends.
  bool is_failing() const { return !failure_.empty(); }
  const std::string& failure() const { return failure_; }
  /// Returns true while a list is under way, so that some objects may be outdated or gone.
  bool is_listing() const { return complete_list_ != lists_; }
  /// Returns true if it fails because the kind is forbidden or not served, which can last.
  bool is_denied() const { return is_failing() && denied_; }
  std::size_t size() const { return known_.size(); }
  /// Returns the time since the server last sent a page or an event, or ended a watch normally.
  std::int64_t age() const { return ports_.runtime.now() - heard_at_; }
  /// Lists from the first page, and watches.
  void list();
  /// The same in another version of the resource. The objects stay meanwhile.
  void list_as(Resource resource) { resource_ = std::move(resource), list(); }
  /// Like list(), it is listed again only when it knows all that the server holds now. If a list
  /// would be long, it only asks for the current version, and waits until the watch has passed
  /// that.
  void catch_up();
  /// Ends the watch, and erases all objects.
  void end();
  /// The object as a write or a GET has returned it.
  void take_answer(std::string body);
  /// Says which object of that name is known, for take_absence(). It is 0 for none.
  std::size_t uid_hash(const Name& name) const;
  /// A request that was sent while the object had that uid has got 404.
  void take_absence(const Name& name, std::size_t uid);

 private:
  struct Known {
    std::size_t uid = 0;  // This is a hash.
    std::uint64_t version = 0;
    std::uint32_t list = 0;  // the last one during which it was seen
    bool listed = false;     // that list has it
  };

  struct Page;
  /// The requests of the list, or those of the watch. At most one is under way.
  struct Requests {
    std::uint64_t epoch = 0, open = 0;
    Backoff backoff;
  };

  void interrupt(Requests& requests);
  void interrupt() { interrupt(list_), interrupt(watch_); }
  /// `call` runs only if the requests have not been interrupted meanwhile.
  template <class Function>
  auto guarded(const Requests& requests, Function call);
  void later(Requests& requests, const Answer& failure, std::function<void()> call);
  void restart_list();
  void ask_page(const std::string& after);
  void ask_next_page();
  void receive_page(const std::string& after, Answer& answer);
  void take_pages();
  void take_page(Page& page);
  void take_item(reader::Value item, Prepared&& prepared);
  void go_on_after_expiry(const Page& page);
  void end_list();
  void note_failed_list(const Answer& answer);
  void watch();
  void take_current_version(Answer& answer);
  void check_caught_up();
  void end_watch(const Answer& answer, std::int64_t lasted, std::int64_t asked, bool has_advanced);
  void retry_watch(const Answer& failure, bool needs_list);
  void take_bytes(const std::string& bytes);
  bool take_event(std::string line);
  void put(const Name& name, reader::Value object);
  void put(const Name& name, reader::Value object, Known& known, Prepared&& prepared);
  void set_state(State state);

  Resource resource_;
  const Ports ports_;
  State state_ = State::kListing;
  std::unordered_map<std::string, Known> known_;  // by Name::key()
  std::string version_;                           // up to which all changes are known
  std::uint32_t lists_ = 0;
  Requests list_, watch_;
  std::uint64_t list_version_ = 0;  // This is the version of the first page of the last list.
  /// These are the versions of the deletions that the watch has shown during the present list.
  std::unordered_map<std::string, std::uint64_t> deleted_;
  std::uint32_t complete_list_ = 0;  // This is the number of the last list that has ended.
  std::size_t page_size_ = 500;      // A server may send smaller pages than it is asked for.
  std::optional<std::uint64_t> awaited_version_;  // catch_up() waits for this.
  std::deque<std::shared_ptr<Page>> pages_;       // These have arrived, and are taken in order.
  std::string next_token_;  // This names a page that has not been asked for yet.
  int failed_lists_ = 0;    // in a row
  int expired_lists_ = 0;   // This many in a row could not go on after their snapshot had expired.
  std::uint32_t continued_list_ = 0;  // This is the last list that could.
  std::string failure_;
  bool denied_ = false;
  std::int64_t asked_at_ = 0, heard_at_ = ports_.runtime.now();
  std::string unread_;  // the beginning of a line of the watch
  reader::Document document_;
};

}  // namespace tessera::kubernetes
