#include "server/api/v1/long_poll.hpp"

#include <utility>

#include "server/api/http/content.hpp"

namespace muster::api::v1 {

WatchNames LongPoll::names_of(const Exchange& exchange) {
  WatchNames names;
  names.service_names = exchange.key.service.empty();
  if (!names.service_names) names.services = {exchange.key.service};
  return names;
}

LongPoll::LongPoll(WatchSchedule& schedule, WatchPlaces& places, const Exchange& exchange, core::Monotonic deadline,
                   Attempt attempt)
    : Waiter(schedule, names_of(exchange)),
      schedule_(schedule),
      place_(std::in_place, places, exchange.request.caller->identity),
      accept_encoding_(exchange.request.header("Accept-Encoding")),
      if_none_match_(joined_header(exchange.request, "If-None-Match")),
      headers_{{{"Accept-Encoding", accept_encoding_}, {"If-None-Match", if_none_match_}}},
      client_(exchange.responder),
      deadline_(deadline),
      attempt_(std::move(attempt)) {
  exchange_.key = exchange.key;
  exchange_.responder = this;
  exchange_.request.method = exchange.request.method;
  // An empty If-None-Match is not the same as none.
  exchange_.request.headers = std::span(headers_).first(exchange.request.has_header("If-None-Match") ? 2 : 1);
}

void LongPoll::begin(WatchSchedule& schedule, WatchPlaces& places, const Exchange& exchange, core::Monotonic deadline,
                     Attempt attempt) {
  const auto poll = std::make_shared<LongPoll>(schedule, places, exchange, deadline, std::move(attempt));
  poll->self_ = poll;
  if (!exchange.responder->wait(*poll)) return void(poll->end());
  schedule.wake_at(*poll, deadline);
}

void LongPoll::serve() {
  if (responding_) return;
  const std::shared_ptr<LongPoll> self = self_;
  responding_ = attempt_(ExchangePtr(self, &exchange_), schedule_.now() >= deadline_);
}

void LongPoll::on_drain() {
  deadline_ = core::Monotonic{0};
  serve();
}

void LongPoll::respond(Response response) {
  if (Responder* const client = end()) client->respond(std::move(response));
}

/// Returns the responder of the client, or null if the client has gone. May destroy this object.
Responder* LongPoll::end() {
  const std::shared_ptr<LongPoll> self = std::exchange(self_, nullptr);
  place_.reset();
  return std::exchange(client_, nullptr);
}

}  // namespace muster::api::v1
