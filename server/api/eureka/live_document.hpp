#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/api/common/background.hpp"
#include "server/api/eureka/cost.hpp"
#include "server/api/eureka/document.hpp"

namespace muster::api::eureka {

using Clock = std::function<std::chrono::steady_clock::time_point()>;
/// Processor time of the calling thread, see thread_time().
using ThreadClock = std::function<std::chrono::nanoseconds()>;

/// One document that changes while many clients read it: the registry or the delta, in one form. Keeps the document as
/// fresh as it can within a limited share of a processor:
/// * If encoding the newest state takes at most inline_max, it is encoded on the loop, and every reader gets it.
/// * Otherwise `background` encodes it once per period. A period is 5 times the duration of an encoding, and at least
///   100 ms. If little is left to encode, the next encoding begins at once.
/// * A delta is always encoded whole, and a fleet reads it all the time. So its period is longer: 25 times the CPU time
///   of an encoding, up to half a second. That is less than a second, the shortest fetch interval of clients.
/// * Meanwhile readers get the last finished document, with its age. If there is none, or if it is older than one
///   period plus the duration of one encoding, they wait for the next one.
/// Runs on the loop.
///
/// Keeps at most two versions: the finished one, and the one that is being encoded. Responses keep older ones alive
/// until they are sent; the write timeout of the session limits that.
class LiveDocument {
 public:
  /// The newest state of the registry, for one reader.
  struct Source {
    std::string tag;  ///< identifies the state: equal tags mean equal bytes
    /// How much there is to encode, exact up to CostModel::too_much(). Called only if the document must be encoded
    /// again, since counting locks a mutex for each segment.
    std::function<std::size_t()> work;
    std::function<DocumentPtr()> encode;  ///< runs on any thread
  };

  /// `document` is null when encoding failed. `age` is 0 for the newest state.
  using Done = std::function<void(DocumentPtr document, std::chrono::milliseconds age)>;

  enum class Kind : std::uint8_t { registry, delta };

  LiveDocument(Kind kind, Form form, Background& background, CostModel& costs, Clock clock,
               ThreadClock thread_clock = thread_time);
  ~LiveDocument();
  LiveDocument(const LiveDocument&) = delete;
  LiveDocument& operator=(const LiveDocument&) = delete;

  void read(Source source, Done done);

  /// Returns the finished document, and sets `age`, if the document was expensive to encode and is still recent. Then
  /// the reader does not have to ask the registry for its newest state. Returns null otherwise.
  DocumentPtr recent(std::chrono::milliseconds& age);

  /// While an encoding runs in the background, serves a reader as read() does, but without a source: the newest state
  /// would not be encoded anyway. Returns false, and leaves `done` alone, if no encoding runs.
  bool join_encoding(const Done& done);

  /// For a client that is over its rate limit: returns the finished document, and sets `age`, unless the document is
  /// older than a second.
  DocumentPtr last(std::chrono::milliseconds& age) const;

  /// Frees the finished document if no client has read it for `idle_max`. Returns false if nothing was freed.
  bool drop_if_idle(std::chrono::steady_clock::time_point now);

 private:
  using TimePoint = std::chrono::steady_clock::time_point;

  void encode_here(const Source& source, const Done& done);
  void encode_in_background(Source source);
  void finish(DocumentPtr document, std::chrono::nanoseconds took, std::chrono::nanoseconds cost);
  std::chrono::nanoseconds period(std::chrono::nanoseconds cost) const;
  bool catches_up(std::chrono::nanoseconds estimate) const;
  bool fresh_enough(TimePoint now) const;
  std::chrono::milliseconds age(TimePoint now) const;

  static constexpr std::chrono::milliseconds period_min{100};
  static constexpr int period_factor = 5;
  static constexpr int delta_period_factor = 25;
  static constexpr std::chrono::nanoseconds stretched_period_max = std::chrono::milliseconds(500);
  static constexpr std::chrono::seconds idle_max{30};

  const Kind kind_;
  const Form form_;
  Background& background_;
  CostModel& costs_;
  Clock clock_;
  ThreadClock thread_clock_;
  DocumentPtr current_;
  TimePoint current_at_{};  ///< the last time at which current_ was known to be the newest state
  TimePoint last_read_{};
  bool expensive_ = false;                       ///< current_ was encoded in the background
  std::chrono::nanoseconds background_time_{0};  ///< how long the last successful background encoding took
  bool encoding_ = false;
  TimePoint encoding_at_{};  ///< when the current or last background encoding began
  TimePoint next_due_{};     ///< when the next encoding may begin
  std::vector<Done> waiters_;
  std::shared_ptr<bool> alive_;  ///< expires with this object, so that a later job does not use the object
};

}  // namespace muster::api::eureka
