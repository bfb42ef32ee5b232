// Goal: each response is counted once by its status class, even if it comes late. Method: the test sends the responses
// of an API.
#include <stdexcept>

#include <catch2/catch.hpp>

#include "server/api/http/counted_api.hpp"

using namespace muster;

namespace {

class Api final : public api::Handler {
 public:
  void handle(const api::Request&, api::Responder& responder) override {
    if (fails) throw std::runtime_error("thrown by the test");
    waiting.push_back(&responder);
  }
  void answer(unsigned status) {
    api::Responder* first = waiting.front();
    waiting.erase(waiting.begin());
    api::Response response;
    response.status = status;
    first->respond(std::move(response));
  }
  std::vector<api::Responder*> waiting;
  bool fails = false;
};

class Session final : public api::Responder {
 public:
  void respond(api::Response response) override {
    statuses.push_back(response.status);
    headers = response.header_lines;
    if (next) std::exchange(next, nullptr)();
  }
  bool wait(api::LongRequest& request) override {
    waiting = &request;
    return !gone;
  }
  api::ResponseStream* open_stream(api::Response head, api::LongRequest& request) override {
    respond(std::move(head));
    waiting = &request;
    return nullptr;
  }
  std::vector<unsigned> statuses;
  std::string headers;         ///< headers of the last response
  std::function<void()> next;  ///< called after each response
  api::LongRequest* waiting = nullptr;
  bool gone = false;
};

struct LongRequest final : api::LongRequest {
  void on_client_gone() override { ++gone; }
  void on_drain() override { ++drained; }
  int gone = 0;
  int drained = 0;
};

}  // namespace

TEST_CASE("responses are counted by class and reach their session") {
  Api api;
  api::CountedApi counted(api);
  Session a, b;
  counted.handle({}, a);
  counted.handle({}, b);
  api.answer(204);
  api.answer(404);
  CHECK(a.statuses == std::vector<unsigned>{204});
  CHECK(b.statuses == std::vector<unsigned>{404});
  CHECK(counted.counts()[2] == 1);
  CHECK(counted.counts()[4] == 1);
}

TEST_CASE("headers are added to responses until they are reset") {
  Api api;
  api::CountedApi counted(api);
  Session session;
  counted.handle({}, session);
  counted.set_extra_headers("A: b\r\n");
  api.answer(200);
  CHECK(session.headers == "A: b\r\n");
  counted.set_extra_headers("");
  counted.handle({}, session);
  api.answer(200);
  CHECK(session.headers.empty());
}

TEST_CASE("a session may pass its next request within respond()") {
  Api api;
  api::CountedApi counted(api);
  Session session;
  session.next = [&] { counted.handle({}, session); };
  counted.handle({}, session);
  api.answer(200);
  REQUIRE(api.waiting.size() == 1);
  api.answer(200);
  CHECK(session.statuses.size() == 2);
  CHECK(counted.counts()[2] == 2);
}

TEST_CASE("an API that throws counts as 500, and the session gets the exception") {
  Api api;
  api::CountedApi counted(api);
  Session session;
  api.fails = true;
  CHECK_THROWS_AS(counted.handle({}, session), std::runtime_error);
  CHECK(counted.counts()[5] == 1);
  api.fails = false;
  counted.handle({}, session);
  api.answer(200);
  CHECK(session.statuses == std::vector<unsigned>{200});
}

TEST_CASE("a request that waits learns that its client has gone, and is not counted") {
  Api api;
  api::CountedApi counted(api);
  Session session;
  LongRequest request;
  for (int round = 0; round < 2; ++round) {
    counted.handle({}, session);
    CHECK(api.waiting.back()->wait(request));
    session.waiting->on_drain();
    session.waiting->on_client_gone();
  }
  CHECK(request.drained == 2);
  CHECK(request.gone == 2);
  CHECK(api.waiting[0] == api.waiting[1]);  // The first one was free again.
  session.gone = true;
  counted.handle({}, session);
  CHECK_FALSE(api.waiting.back()->wait(request));
  CHECK(counted.counts() == api::CountedApi::Counts{});
  session.gone = false;
  counted.handle({}, session);
  CHECK(api.waiting.back()->wait(request));
  api.waiting.back()->respond({});
  CHECK(session.statuses == std::vector<unsigned>{200});
  CHECK(request.gone == 2);
}

TEST_CASE("a stream is counted once, and reports to the API alone") {
  Api api;
  api::CountedApi counted(api);
  counted.set_extra_headers("A: b\r\n");
  Session session;
  LongRequest request;
  counted.handle({}, session);
  CHECK(api.waiting.front()->open_stream({}, request) == nullptr);
  CHECK(session.waiting == &request);
  CHECK(session.headers == "A: b\r\n");
  CHECK(counted.counts()[2] == 1);
  counted.handle({}, session);
  CHECK(api.waiting[0] == api.waiting[1]);
}
