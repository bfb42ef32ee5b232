// Goal: readers of a document that changes often get a recent version. Encoding it uses a limited share of one CPU, and
// never blocks the event loop. Method: the test sets the cost and the content of a document, moves the clock, and runs
// the background jobs.
#include <catch2/catch.hpp>

#include <deque>

#include "server/api/eureka/live_document.hpp"

namespace {

using namespace muster;
using namespace std::chrono_literals;
using api::eureka::CostModel;
using api::eureka::Document;
using api::eureka::DocumentPtr;
using api::eureka::LiveDocument;

struct ManualBackground final : api::Background {
  std::deque<std::pair<std::function<void()>, std::function<void()>>> jobs;
  bool full = false;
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
  static constexpr std::size_t cheap = 1'000;
  static constexpr std::size_t expensive = 100'000'000;

  ManualBackground background;
  CostModel costs;
  std::chrono::steady_clock::time_point now{std::chrono::hours(1)};
  std::chrono::nanoseconds takes{0};  ///< time that an encoding takes on the test's clock
  std::optional<LiveDocument> document;
  int revision = 1;
  int encodings = 0;
  int estimates = 0;
  std::vector<std::pair<std::string, long>> answers;  ///< body and age

  explicit Bench(LiveDocument::Kind kind = LiveDocument::Kind::registry) {
    document.emplace(
        kind, api::eureka::Form{}, background, costs, [this] { return now; },
        [this] { return now.time_since_epoch(); });
  }

  void read(std::size_t work) {
    LiveDocument::Source source;
    source.tag = std::to_string(revision);
    source.work = [this, work] {
      ++estimates;
      return work;
    };
    source.encode = [this, tag = source.tag, work]() -> DocumentPtr {
      ++encodings;
      now += takes;
      if (tag == "0") throw std::bad_alloc();
      return Document::of({}, "body " + tag, tag, work);
    };
    document->read(std::move(source), [this](const DocumentPtr& got, std::chrono::milliseconds age) {
      api::Response response;
      if (got) Document::attach(got, response);
      answers.emplace_back(got ? std::string(response.shared.front().bytes) : "none", age.count());
    });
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
    Bench bench(LiveDocument::Kind::delta);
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

TEST_CASE("a reader that joins a running encoding gets the last document, or waits if that is too old") {
  Bench bench;
  std::vector<std::string> tags;
  const LiveDocument::Done done = [&](const DocumentPtr& got, std::chrono::milliseconds) { tags.push_back(got->tag); };
  bench.takes = 40ms;
  CHECK_FALSE(bench.document->join_encoding(done));
  bench.read(Bench::expensive);
  bench.background.work_once();
  CHECK_FALSE(bench.document->join_encoding(done));
  ++bench.revision;
  bench.now += 170ms;
  bench.read(Bench::expensive);
  CHECK(bench.document->join_encoding(done));
  bench.now += 10s;
  CHECK(bench.document->join_encoding(done));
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
  const auto fraction = bench.costs.too_much({}) * 10;  // 20 ms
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

TEST_CASE("recent() returns an expensive document until it is too old, and never returns a cheap one") {
  Bench bench;
  std::chrono::milliseconds age{0};
  CHECK_FALSE(bench.document->recent(age));
  bench.takes = 40ms;
  bench.read(Bench::expensive);
  bench.background.work_once();
  CHECK(bench.document->recent(age));
  CHECK(age == 40ms);
  bench.now += 200ms;
  CHECK_FALSE(bench.document->recent(age));
  bench.read(Bench::expensive);  // finds that the registry has not changed
  CHECK(bench.document->recent(age));
  CHECK(age == 0ms);
  ++bench.revision;
  bench.read(Bench::cheap);
  CHECK_FALSE(bench.document->recent(age));  // the document is cheap now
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

TEST_CASE("a document is freed if nobody has read it for 30 seconds") {
  Bench bench;
  bench.read(Bench::cheap);
  bench.document->drop_if_idle(bench.now + 29s);
  bench.read(Bench::cheap);
  CHECK(bench.encodings == 1);
  bench.document->drop_if_idle(bench.now + 31s);
  bench.read(Bench::cheap);
  CHECK(bench.encodings == 2);
}

TEST_CASE("if a LiveDocument is destroyed during an encoding, the result is dropped") {
  Bench bench;
  bench.read(Bench::expensive);
  bench.document.reset();
  bench.background.work_once();
  CHECK(bench.answers.empty());
}

TEST_CASE("one slow encoding raises the estimated cost only a little, and a fast one lowers it at once") {
  CostModel costs;
  const api::eureka::Form form{};
  const auto before = costs.estimate(form, 1'000'000);
  costs.learn(form, 1'000'000, before * 100);
  CHECK(costs.estimate(form, 1'000'000) < before * 2);
  costs.learn(form, 1'000'000, before / 10);
  CHECK(costs.estimate(form, 1'000'000) < before);
  costs.learn(form, 10, std::chrono::seconds(1));  // too little work for a useful measurement
  CHECK(costs.estimate(form, 1'000'000) < before);
  CHECK(costs.estimate(form, costs.too_much(form)) >= api::eureka::inline_max);
}
