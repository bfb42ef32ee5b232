#include "server/api/eureka/live_document.hpp"

#include <algorithm>
#include <utility>

namespace muster::api::eureka {

LiveDocument::LiveDocument(Kind kind, Form form, Background& background, CostModel& costs, Clock clock,
                           ThreadClock thread_clock)
    : kind_(kind),
      form_(form),
      background_(background),
      costs_(costs),
      clock_(std::move(clock)),
      thread_clock_(std::move(thread_clock)),
      alive_(std::make_shared<bool>(true)) {}

LiveDocument::~LiveDocument() = default;

void LiveDocument::read(Source source, Done done) {
  const TimePoint now = clock_();
  last_read_ = now;
  if (current_ && current_->tag == source.tag) {
    current_at_ = now;
    return done(current_, std::chrono::milliseconds(0));
  }
  const std::chrono::nanoseconds estimate = costs_.estimate(form_, source.work());
  if (estimate <= inline_max) return encode_here(source, done);
  const bool due = !encoding_ && (!current_ || now >= next_due_ || catches_up(estimate));
  if (fresh_enough(now)) {
    const std::chrono::milliseconds its_age = age(now);
    // Respond first: a background that runs jobs immediately would replace current_.
    done(current_, its_age);
    if (due) encode_in_background(std::move(source));
    return;
  }
  waiters_.push_back(std::move(done));
  if (!encoding_) encode_in_background(std::move(source));
}

DocumentPtr LiveDocument::recent(std::chrono::milliseconds& its_age) {
  const TimePoint now = clock_();
  if (!current_ || !expensive_ || (now >= next_due_ && now - current_at_ >= period_min)) return nullptr;
  last_read_ = now;
  its_age = age(now);
  return current_;
}

bool LiveDocument::join_encoding(const Done& done) {
  if (!encoding_) return false;
  last_read_ = clock_();
  if (fresh_enough(last_read_))
    done(current_, age(last_read_));
  else
    waiters_.push_back(done);
  return true;
}

DocumentPtr LiveDocument::last(std::chrono::milliseconds& its_age) const {
  its_age = age(clock_());
  return its_age <= std::chrono::seconds(1) ? current_ : nullptr;
}

bool LiveDocument::drop_if_idle(TimePoint now) {
  if (!current_ || now - last_read_ <= idle_max) return false;
  current_.reset();
  return true;
}

void LiveDocument::encode_here(const Source& source, const Done& done) {
  const std::chrono::nanoseconds before = thread_clock_();
  const TimePoint seen_at = clock_();
  DocumentPtr document = source.encode();
  costs_.learn(form_, document->work, thread_clock_() - before);
  expensive_ = false;
  current_ = document;
  current_at_ = seen_at;
  done(std::move(document), std::chrono::milliseconds(0));
}

void LiveDocument::encode_in_background(Source source) {
  struct Job {
    Source source;
    DocumentPtr document;
    std::chrono::nanoseconds took{0};
    std::chrono::nanoseconds cost{0};
  };
  encoding_ = true;
  encoding_at_ = clock_();
  // The next period begins when the current one ends, even if this encoding comes early. If it comes late, the next
  // period begins now.
  next_due_ = std::max(next_due_, encoding_at_);
  auto job = std::make_shared<Job>();
  job->source = std::move(source);
  const bool accepted = background_.run(
      [job, clock = clock_, thread_clock = thread_clock_] {
        const TimePoint before = clock();
        const std::chrono::nanoseconds cost_before = thread_clock();
        // If this fails, the document stays null: the waiting readers get 503, and the next reader tries again. In
        // practice, memory was short.
        job->document = job->source.encode();
        job->took = clock() - before;
        job->cost = thread_clock() - cost_before;
        job->source = {};  // frees the view here, not on the loop
      },
      [this, job, alive = std::weak_ptr<bool>(alive_)] {
        if (!alive.expired()) finish(std::move(job->document), job->took, job->cost);
      });
  if (accepted) return;
  encoding_ = false;
  for (Done& done : std::exchange(waiters_, {})) done(nullptr, std::chrono::milliseconds(0));
}

void LiveDocument::finish(DocumentPtr document, std::chrono::nanoseconds took, std::chrono::nanoseconds cost) {
  encoding_ = false;
  const bool failed = !document;
  if (!failed) background_time_ = took;
  next_due_ = std::max<TimePoint>(next_due_ + period(cost), encoding_at_ + period_min);
  // Meanwhile the loop may have encoded a newer state, if that took little time. Then keep the newer one.
  if (!failed && (!current_ || current_at_ < encoding_at_)) {
    costs_.learn(form_, document->work, cost);
    expensive_ = true;
    current_ = std::move(document);
    current_at_ = encoding_at_;
  }
  const DocumentPtr result = failed ? nullptr : current_;
  const std::chrono::milliseconds its_age = failed ? std::chrono::milliseconds(0) : age(clock_());
  for (Done& done : std::exchange(waiters_, {})) done(result, its_age);
}

std::chrono::nanoseconds LiveDocument::period(std::chrono::nanoseconds cost) const {
  const std::chrono::nanoseconds usual = period_factor * background_time_;
  if (kind_ == Kind::registry) return usual;
  return std::max(usual, std::min(delta_period_factor * cost, stretched_period_max));
}

/// Whether so little is left to encode that the next encoding should begin at once. During a long encoding, only a
/// fraction of the registry changes. Encoding this fraction takes less time, so even less changes meanwhile. After a
/// few such steps, readers get the newest state again. Each step takes at most half as long as the one before, so all
/// together take at most twice as long as the first.
bool LiveDocument::catches_up(std::chrono::nanoseconds estimate) const {
  return expensive_ && 2 * estimate <= background_time_;
}

bool LiveDocument::fresh_enough(TimePoint now) const {
  return current_ && (now < next_due_ + background_time_ || now - current_at_ <= period_min);
}

std::chrono::milliseconds LiveDocument::age(TimePoint now) const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(now - current_at_);
}

}  // namespace muster::api::eureka
