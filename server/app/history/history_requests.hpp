#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "server/api/v1/history_query.hpp"
#include "server/app/events/event_history.hpp"
#include "server/app/process/background.hpp"
#include "server/app/registry/registry_loop.hpp"

namespace muster::app {
namespace history {
class Reading;
}

/// Answers GET /v1/history. A history can take 50 MB and half a second, so one is made at a time, on a thread of its
/// own, and the readers take turns. Call every member on the registry loop.
class HistoryRequests {
 public:
  /// The references must outlive this object.
  HistoryRequests(boost::asio::io_context& loop, Log& log, EventHistory& events, const RegistryLoop& registry)
      : events_(events), registry_(registry), worker_(loop, log, /*jobs_max=*/1) {}

  /// Whether a service without instances has callers, or has failed before it was stopped.
  using IsMissed = std::function<bool(const std::string& service)>;
  void ask(const api::v1::HistoryQuery& query, IsMissed is_missed, const api::v1::HistoryDone& done);
  /// Forgets the open requests, without a response. Drop the searches of the events too.
  void stop();
  Background& worker() { return worker_; }

 private:
  struct Request {
    api::v1::HistoryQuery query;
    IsMissed is_missed;
    api::v1::HistoryDone done;
  };
  using ReadingPtr = std::shared_ptr<history::Reading>;

  void begin();
  void go_on(ReadingPtr reading);
  void end(const api::v1::EncodedHistory& result);

  EventHistory& events_;
  const RegistryLoop& registry_;
  std::deque<Request> open_;  ///< the first is being answered
  Background worker_;
};

}  // namespace muster::app
