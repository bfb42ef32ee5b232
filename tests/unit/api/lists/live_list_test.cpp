// Goal: readers of a document that changes often get a recent version. Encoding it uses a limited share of one CPU, and
// never blocks the event loop. Method: the test sets the cost and the content of a document, moves the clock, and runs
// the background jobs.
#include <catch2/catch.hpp>

#include <deque>
#include <tuple>

#include "server/api/lists/live_list.hpp"

namespace {

using namespace muster;
using namespace std::chrono_literals;
using api::LiveList;

struct Body : api::EncodedList {
  std::string text;
};

struct ManualBackground final : api::Background {
  std::deque<std::pair<std::function<void()>, std::function<void()>>> jobs;
  bool full = false;
  bool is_idle() const override { return jobs.empty() && !full; }
  bool run(std::function<void()> job, std::function<void()> done) override {
    if (full) return false;
    jobs.emplace_back(std::move(job), std::move(done));
    return true;
  }
  void work_once() {
    auto [job, done] = std::move(jobs.front());
    jobs.pop_front();
    try {
      job();
    } catch (const std::exception&) {
      // The real background logs it.
    }
    done();
  }
};

struct Bench {
  static constexpr api::EncodingCost cheap = 3us, expensive = 300ms;
  ManualBackground background;
  core::Monotonic now = 1h;
  core::Monotonic takes{0};  ///< time that an encoding takes on the test's clock
  api::EncodingQueue queue{background, [this] { return now; }, [this] { return now; }};
  std::size_t bytes = 0;
  std::shared_ptr<LiveList> document = std::make_shared<LiveList>(queue, bytes);
  int period_factor = 5;
  std::chrono::milliseconds backoff_max{0};
  api::ListPriority priority = api::ListPriority::whole;
  bool prefers_background = false;
  std::uint64_t revision = 1;
  int encodings = 0;
  int estimates = 0;
  std::vector<std::pair<std::string, long>> answers;  ///< body and age
  const LiveList::Done done = [this](const api::ListResult& got) {
    answers.emplace_back(got.list ? got.as<Body>()->text : "none", got.age.count());
  };

  LiveList::Prepare prepare(api::EncodingCost cost) {
    const auto encode = [this, of = revision](const api::ListPtr&) {
      ++encodings;
      now += takes;
      if (of == 0) throw std::bad_alloc();
      return std::make_shared<const Body>(Body{{}, "body " + std::to_string(of)});
    };
    return [=, this] {
      ++estimates;
      return api::Encoding{.cost = cost,
                           .encode = encode,
                           .priority = priority,
                           .period_factor = period_factor,
                           .backoff_max = backoff_max,
                           .prefers_background = prefers_background};
    };
  }
  void read(api::EncodingCost cost) { document->read_recent({.numbers = {revision}}, prepare(cost), done); }
  void read_newest() { document->read({.numbers = {revision}}, prepare(expensive), done); }
  LiveList::Followed follow(core::Monotonic since = {}) {
    return document->follow({.numbers = {revision}}, prepare(expensive), since, nullptr);
  }

  std::pair<std::string, long> last() const {
    return answers.empty() ? std::pair<std::string, long>() : answers.back();
  }
};

using Answered = std::pair<std::string, long>;

}  // namespace

TEST_CASE("a cheap document is encoded once for each state, and every reader gets the newest state") {
  Bench bench;
  for (int i = 0; i < 3; ++i) bench.read(Bench::cheap);
  CHECK(bench.encodings == 1);
  CHECK(bench.estimates == 1);  // a finished document is sent without an estimate of its cost
  ++bench.revision;
  bench.read(Bench::cheap);
  CHECK(bench.last() == Answered("body 2", 0));
  CHECK(bench.encodings == 2);
  CHECK(bench.background.jobs.empty());
}

TEST_CASE("the first readers of an expensive document share one encoding in the background") {
  Bench bench;
  bench.takes = 40ms;
  bench.read(Bench::expensive);
  bench.read(Bench::expensive);
  CHECK(bench.answers.empty());
  REQUIRE(bench.background.jobs.size() == 1);
  bench.background.work_once();
  CHECK(bench.encodings == 1);
  REQUIRE(bench.answers.size() == 2);
  CHECK(bench.last() == Answered("body 1", 40));
  bench.read(Bench::expensive);
  CHECK(bench.last() == Answered("body 1", 0));  // nothing has changed since
}

TEST_CASE("an expensive document is encoded again after five times its encoding time, and readers see its age") {
  Bench bench;
  bench.takes = 40ms;
  bench.read(Bench::expensive);
  bench.background.work_once();
  bench.now += 20ms;
  ++bench.revision;
  bench.read(Bench::expensive);
  CHECK(bench.last() == Answered("body 1", 60));
  CHECK(bench.background.jobs.empty());  // the last encoding began less than 5 x 40 ms ago
  bench.now += 150ms;
  bench.read(Bench::expensive);
  CHECK(bench.last() == Answered("body 1", 210));
  REQUIRE(bench.background.jobs.size() == 1);
  bench.read(Bench::expensive);
  CHECK(bench.background.jobs.size() == 1);
  bench.background.work_once();
  bench.read(Bench::expensive);
  CHECK(bench.last() == Answered("body 2", 0));
}

TEST_CASE("a delta is encoded again after 25 times its encoding time, but waits over 500 ms only if it is slow") {
  for (const auto& [takes, period] : {std::pair(3ms, 100ms), {10ms, 250ms}, {60ms, 500ms}, {400ms, 2000ms}}) {
    Bench bench;
    bench.period_factor = 25;
    bench.takes = takes;
    bench.read(Bench::expensive);
    bench.background.work_once();
    ++bench.revision;
    bench.now += period - takes - 1ms;
    bench.read(Bench::expensive);
    CHECK(bench.last() == Answered("body 1", period.count() - 1));
    CHECK(bench.background.jobs.empty());
    bench.now += 1ms;
    bench.read(Bench::expensive);
    CHECK(bench.background.jobs.size() == 1);
  }
}

TEST_CASE("after an encoding that had to wait, the next one comes later, up to a limit") {
  for (const auto& [waits, backoff_max, period] :
       {std::tuple(0ms, 2s, 200ms), {100ms, 2s, 700ms}, {2000ms, 2s, 2200ms}, {100ms, 0s, 200ms}}) {
    Bench bench;
    bench.backoff_max = backoff_max;
    bench.takes = 40ms;
    const core::Monotonic began = bench.now;
    bench.read(Bench::expensive);
    bench.now += waits;
    bench.background.work_once();
    ++bench.revision;
    bench.now = began + period - 1ms;
    bench.read(Bench::expensive);
    CHECK(bench.background.jobs.empty());
    bench.now += 1ms;
    bench.read(Bench::expensive);
    CHECK(bench.background.jobs.size() == 1);
  }
}

TEST_CASE("a list from before a pause of the node is not for readers that come after it") {
  Bench bench;
  bench.read(Bench::expensive);
  bench.now += 60s;
  bench.background.work_once();
  ++bench.revision;
  bench.read(Bench::expensive);
  REQUIRE(bench.background.jobs.size() == 1);
  bench.background.work_once();
  CHECK(bench.last() == Answered("body 2", 0));
}

TEST_CASE("a reader that joins a running encoding gets the last document, or waits if that is too old") {
  Bench bench;
  std::vector<std::string> tags;
  const LiveList::Done done = [&](const api::ListResult& got) { tags.push_back(got.as<Body>()->text.substr(5)); };
  bench.takes = 40ms;
  CHECK_FALSE(bench.document->try_read_recent(done));
  bench.read(Bench::expensive);
  bench.background.work_once();
  ++bench.revision;
  bench.now += 170ms;
  bench.read(Bench::expensive);
  CHECK(bench.document->try_read_recent(done));
  bench.now += 10s;
  CHECK(bench.document->try_read_recent(done));
  CHECK(tags == std::vector<std::string>{"1"});
  bench.background.work_once();
  CHECK(tags == std::vector<std::string>{"1", "2"});
}

TEST_CASE("if the last document is too old, readers wait for the next one") {
  Bench bench;
  bench.takes = 40ms;
  bench.read(Bench::expensive);
  bench.background.work_once();
  ++bench.revision;
  bench.now += 10s;
  bench.read(Bench::expensive);
  CHECK(bench.answers.size() == 1);
  bench.background.work_once();
  CHECK(bench.last() == Answered("body 2", 40));
}

TEST_CASE("a background encoding that ends late does not replace a newer document") {
  Bench bench;
  bench.takes = 40ms;
  bench.read(Bench::expensive);
  bench.background.work_once();
  bench.now += 1s;
  ++bench.revision;
  bench.read(Bench::expensive);  // waits for revision 2
  ++bench.revision;
  bench.takes = 1ms;
  bench.read(Bench::cheap);
  CHECK(bench.last() == Answered("body 3", 0));
  bench.background.work_once();  // finishes revision 2
  CHECK(bench.last().first == "body 3");
  bench.read(Bench::expensive);
  CHECK(bench.last() == Answered("body 3", 0));
}

TEST_CASE("the changes made during a long encoding are encoded at once if that takes at most half as long") {
  Bench bench;
  bench.takes = 200ms;
  bench.read(Bench::expensive);
  bench.background.work_once();
  ++bench.revision;
  bench.takes = 20ms;
  const auto fraction = 20ms;
  bench.read(fraction);
  CHECK(bench.last().first == "body 1");
  REQUIRE(bench.background.jobs.size() == 1);
  bench.background.work_once();
  ++bench.revision;
  bench.read(fraction);  // this takes as long as the last encoding, so it waits for the next period
  CHECK(bench.background.jobs.empty());
  bench.takes = 1ms;
  bench.read(Bench::cheap);
  CHECK(bench.last() == Answered("body 3", 0));
  ++bench.revision;
  bench.now += 850ms;  // 5 x 200 ms have passed, but the early encoding has delayed the next period
  bench.read(Bench::expensive);
  CHECK(bench.background.jobs.empty());
  bench.now += 100ms;
  bench.read(Bench::expensive);
  CHECK(bench.background.jobs.size() == 1);
}

TEST_CASE("try_read_recent() returns an expensive document until it is too old, and never returns a cheap one") {
  Bench bench;

  CHECK_FALSE(bench.document->try_read_recent(bench.done));
  bench.takes = 40ms;
  bench.read(Bench::expensive);
  bench.background.work_once();
  CHECK(bench.document->try_read_recent(bench.done));
  CHECK(bench.last().second == 40);
  bench.now += 200ms;
  CHECK_FALSE(bench.document->try_read_recent(bench.done));
  bench.read(Bench::expensive);  // finds that the registry has not changed
  CHECK(bench.document->try_read_recent(bench.done));
  CHECK(bench.last().second == 0);
  ++bench.revision;
  bench.read(Bench::cheap);
  CHECK_FALSE(bench.document->try_read_recent(bench.done));  // the document is cheap now
}

TEST_CASE("if an encoding fails, the waiting readers get no document, and the next reader starts a new encoding") {
  Bench bench;
  bench.revision = 0;
  bench.read(Bench::expensive);
  bench.background.work_once();
  CHECK(bench.last() == Answered("none", 0));
  bench.revision = 1;
  bench.read(Bench::expensive);
  REQUIRE(bench.background.jobs.size() == 1);
  bench.background.work_once();
  CHECK(bench.last().first == "body 1");
}

TEST_CASE("if a LiveList is destroyed during an encoding, the result is dropped") {
  Bench bench;
  bench.read(Bench::expensive);
  bench.document.reset();
  bench.background.work_once();
  CHECK(bench.answers.empty());
}

TEST_CASE("readers that must see all writes share the next encoding, however many states pass meanwhile") {
  Bench bench;
  for (; bench.revision <= 3; ++bench.revision) bench.read_newest();
  for (int job = 0; job < 2; ++job) {
    REQUIRE(bench.background.jobs.size() == 1);
    bench.background.work_once();
  }
  CHECK(bench.answers == std::vector<Answered>{{"body 1", 0}, {"body 3", 0}, {"body 3", 0}});
}

TEST_CASE("watchers get the first change at once, then gathered ones, and no list from before they asked") {
  Bench bench;
  bench.takes = 40ms;
  CHECK_FALSE(bench.follow().list);
  ++bench.revision;
  bench.background.work_once();
  CHECK(bench.follow().list);
  CHECK_FALSE(bench.follow(bench.now).list);
  CHECK(bench.follow().again_at == bench.now + 160ms);
  CHECK(bench.background.jobs.empty());
  bench.now += 160ms;
  bench.follow();
  REQUIRE(bench.background.jobs.size() == 1);
  bench.background.work_once();
  CHECK(bench.follow(bench.now).list);
  CHECK(bench.follow().again_at == core::Monotonic::max());
}

TEST_CASE("a full background refuses a list, unless that is essential") {
  Bench bench;
  bench.background.full = true;
  bench.read_newest();
  CHECK(bench.last().first == "none");
  bench.priority = api::ListPriority::essential;
  bench.read_newest();
  CHECK(bench.last().first == "body 1");
}

TEST_CASE("an idle background encodes a cheap list once, and its readers wait for the newest state") {
  Bench bench;
  bench.prefers_background = true;
  const auto read = [&] { bench.document->read_recent({.numbers = {bench.revision}}, bench.prepare(1ms), bench.done); };
  using Answers = decltype(bench.answers);
  for (; bench.revision <= 2; ++bench.revision) {
    read();
    read();
    CHECK(bench.answers.empty());
    bench.background.work_once();
    CHECK(std::exchange(bench.answers, {}) == Answers(2, {"body " + std::to_string(bench.revision), 0}));
  }
  CHECK(bench.encodings == 2);

  SECTION("a newer state does not wait for an older one") {
    read();
    ++bench.revision;
    read();
    CHECK(bench.answers == Answers{{"body 4", 0}});
    bench.background.work_once();
    CHECK(bench.answers == Answers(2, {"body 4", 0}));
  }
  SECTION("it is not kept for readers of a later state") {
    CHECK_FALSE(bench.document->try_read_recent(bench.done));
  }
  SECTION("the loop makes up for a job that has failed") {
    read();
    bench.background.jobs.front().first = [] { throw std::bad_alloc(); };
    bench.background.work_once();
    CHECK(bench.answers == Answers{{"body 3", 0}});
  }
  SECTION("a busy background leaves it to the loop") {
    bench.background.full = true;
    read();
    CHECK(bench.answers == Answers{{"body 3", 0}});
  }
}
