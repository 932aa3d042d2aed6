// SPDX-License-Identifier: Apache-2.0
// The order in which lists, watches and the answers to writes count.
#include "server/kubernetes/reading/reflector.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <condition_variable>
#include <deque>
#include <future>
#include <mutex>

#include "server/kubernetes/ports/actors.h"
#include "server/kubernetes/ports/api_server.h"
#include "tests/server/http/mock_server.h"

namespace tessera::test {
namespace {

using kubernetes::Name;
using kubernetes::Resource;
using testing::HasSubstr;
using testing::Not;

std::string listed_pod(const std::string& name, int version, const std::string& spec = "{}") {
  return R"({"kind":"Pod","metadata":{"namespace":"ml","name":")" + name + R"(","uid":"u-)" + name +
         R"(","resourceVersion":")" + std::to_string(version) + R"("},"spec":)" + spec + "}";
}

std::string page(int version, const std::string& items, const std::string& next = "") {
  return R"({"metadata":{"resourceVersion":")" + std::to_string(version) + R"(","continue":")" +
         next + R"("},"items":[)" + items + "]}";
}

std::string watch_event(const std::string& type, const std::string& object) {
  return R"({"type":")" + type + R"(","object":)" + object + "}\n";
}

class Reflecting : public testing::Test, kubernetes::ObjectSink {
 protected:
  Reflecting() {
    in_actor([&] { reflector->list(); });
  }
  ~Reflecting() override {
    api_.stop();
    actors_.stop();
  }

  void in_actor(const std::function<void()>& call) {
    std::promise<void> done;
    actor_->post([&] { call(), done.set_value(); });
    done.get_future().wait();
  }
  /// Waits for what the sink hears next: "a@5", or "-a" if it is erased.
  std::string told() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return !told_.empty(); });
    std::string first = told_.front();
    told_.pop_front();
    return first;
  }

 private:
  void put(const Resource&, const Name& name, reader::Value object,
           kubernetes::Prepared&&) override {
    tell((name.name + "@").append(object["metadata"]["resourceVersion"].text()));
  }
  void erase(const Resource&, const Name& name) override { tell("-" + name.name); }
  void tell(std::string text) {
    const std::lock_guard lock(mutex_);
    told_.push_back(std::move(text));
    changed_.notify_all();
  }
  kubernetes::Access access() const {
    kubernetes::Access out;
    out.server = server.url();
    return out;
  }

 public:
  const MockServer server;

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::string> told_;
  kubernetes::Actors actors_;
  kubernetes::ActorPtr actor_ = actors_.spawn("test", false);
  kubernetes::ApiServer api_{std::make_shared<kubernetes::Credentials>(access()), 1};

 public:
  const std::shared_ptr<kubernetes::Reflector> reflector = std::make_shared<kubernetes::Reflector>(
      kubernetes::pod_resource(),
      kubernetes::Reflector::Ports{actors_, api_, actor_, *this, [] {}, [](const Resource&) {}});
};

TEST_F(Reflecting, AWatchResumesAndANewListShowsDeletions) {
  server.next().answer(200, page(5, listed_pod("a", 1), "x+y"));
  {
    // The watch begins with the first page, so either request may come first.
    const MockServer::Call one = server.next(), other = server.next();
    const bool is_watch_first = one.line().find("watch=true") != std::string::npos;
    const MockServer::Call& watch = is_watch_first ? one : other;
    {
      const MockServer::Call& second = is_watch_first ? other : one;
      EXPECT_EQ(second.line(), "GET /api/v1/pods?limit=500&continue=x%2By");
      const std::string body = page(5, listed_pod("b", 2));
      second.answer(200, body, "Content-Length: " + std::to_string(body.size()) + "\r\n");
    }
    for (const char* expected : {"a@1", "b@2"}) EXPECT_EQ(told(), expected);
    EXPECT_THAT(watch.line(), HasSubstr("&resourceVersion=5&"));
    const std::string event = watch_event("ADDED", listed_pod("c", 6));
    watch.answer(200, event.substr(0, 20));
    watch.send(event.substr(20) + watch_event("BOOKMARK", listed_pod("", 9)) + "{\"cut");
  }
  {
    const MockServer::Call watch = server.next();
    EXPECT_THAT(watch.line(), HasSubstr("&resourceVersion=9&"));
    watch.answer(200, watch_event("ERROR", R"({"code":410})"));
  }
  {
    const MockServer::Call list = server.next();
    EXPECT_THAT(list.line(), Not(HasSubstr("continue")));
    list.answer(200, page(13, listed_pod("a", 1) + "," + listed_pod("c", 11)));
  }
  for (const char* expected : {"c@6", "a@1", "c@11", "-b"}) EXPECT_EQ(told(), expected);
}

TEST_F(Reflecting, AnAnswerCountsAtOnceAndBringsNoDeletedObjectBack) {
  server.next().answer(200, page(5, listed_pod("a", 1)));
  const MockServer::Call watch = server.next();
  in_actor([&] { reflector->take_answer(listed_pod("a", 8)); });
  watch.answer(200, watch_event("MODIFIED", listed_pod("a", 7)) +
                        watch_event("MODIFIED", listed_pod("a", 8)) +
                        watch_event("DELETED", listed_pod("a", 10)));
  for (const char* expected : {"a@1", "a@8", "-a"}) EXPECT_EQ(told(), expected);
  in_actor([&] { reflector->take_answer(listed_pod("a", 9)); });
  watch.send(watch_event("ADDED", listed_pod("b", 11)));
  EXPECT_EQ(told(), "b@11");
}

TEST_F(Reflecting, AListKeepsWhatAWriteHasMadeSince) {
  {
    const MockServer::Call list = server.next();
    in_actor([&] {
      for (const std::string& each :
           {listed_pod("a", 7), listed_pod("new", 8), listed_pod("gone", 3)})
        reflector->take_answer(each);
    });
    list.answer(200, page(5, listed_pod("a", 1) + "," + listed_pod("b", 2)));
  }
  const MockServer::Call watch = server.next();
  watch.answer(200, watch_event("ADDED", listed_pod("last", 9)));
  for (const char* expected : {"a@7", "new@8", "gone@3", "b@2", "-gone", "last@9"})
    EXPECT_EQ(told(), expected);
}

TEST_F(Reflecting, AnObjectThatIsNestedTooDeeplyStopsNoOther) {
  const std::string deep = std::string(9000, '[') + std::string(9000, ']');
  server.next().answer(200, page(5, listed_pod("deep", 1, deep) + "," + listed_pod("b", 2)));
  EXPECT_EQ(told(), "deep@1");
  EXPECT_EQ(told(), "b@2");
}

}  // namespace
}  // namespace tessera::test
