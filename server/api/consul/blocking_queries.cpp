#include "server/api/consul/blocking_queries.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "proto/consul/scalars.hpp"
#include "proto/model/service_alias.hpp"
#include "server/api/common/doubt.hpp"
#include "server/api/http/content.hpp"

namespace muster::api::consul {
namespace {

constexpr core::Monotonic usual_wait = std::chrono::minutes(5), wait_max = std::chrono::minutes(10);
/// A client that alternates between nodes with different lists never has to wait. Its counter then runs ahead of the
/// clock. From this lead on, it gets a pause.
constexpr std::uint64_t restless_lead_s = 300;
constexpr core::Monotonic restless_pause{100'000};
/// A node that is cut off may miss changes. It then ends each query after this time, so that the next can go elsewhere.
constexpr core::Monotonic isolated_wait = std::chrono::seconds(5);

bool is_up_to_date(wire::Index index, const Answer& answer) {
  const bool is_later = index.counter() >= answer.counter;
  if (index.has_hash(answer.hash)) return is_later || !answer.has_collided;
  // Otherwise a client that alternates between this node and one of 0.3.0 would never wait.
  return is_later && index.is_long() && index.has_hash(answer.body_hash);
}

}  // namespace

void BlockingQueries::ask(const Exchange& exchange, Question question) {
  const auto index = wire::Index::parse(exchange.target.parameter("index").value_or(""));
  if (!index) return exchange.fail(400, "Invalid index");
  Client client{exchange.responder, nullptr, *index, accepts_gzip(exchange.request)};
  const std::string_view wait_text = exchange.target.parameter("wait").value_or("");
  const auto given = wire::parse_duration(wait_text.empty() ? "0" : wait_text);
  if (!given) return exchange.fail(400, "Invalid wait time");
  core::Monotonic wait = given->count() == 0 ? usual_wait : std::min<core::Monotonic>(*given, wait_max);

  if (exchange.target.parameter("consistent") && is_isolated())
    return exchange.fail(503, "This node is cut off from its peers. Use another node, or leave out `consistent`.");
  client.answer = lists_.find(std::move(question));
  const Question& asked = client.answer->question;
  const bool is_current = lists_.refresh(*client.answer);
  const bool has_changed = !is_up_to_date(client.index, *client.answer);
  if (has_changed) {
    const bool is_restless = client.index.counter() > wire::index_seconds(registry_.wall_ms()) + restless_lead_s;
    wait = is_restless ? std::min(wait, restless_pause) : core::Monotonic{0};
  }
  if (asked.is_of_one_service()) hub_.note_poll(exchange.request, asked.name, wait);
  if (wait.count() == 0) return respond(client, has_changed);

  WatchNames names;
  // An alias does not tell which service it will stand for, so each change is looked at.
  if (asked.is_of_one_service() && !model::has_form_of_alias(asked.name)) names.services = {asked.name};
  const std::string& identity = exchange.request.caller->identity;
  if (const char* limit = hub_.refuse_if_full(identity, names))
    return exchange.fail(429, "Too many clients wait for changes at this node: see the setting " + std::string(limit));
  const core::Monotonic next_body = is_current ? core::Monotonic::max() : client.answer->kept_until;
  Waiting& waiting = waiting_.emplace_back(*this, names, identity, std::move(client));
  waiting.in_list = std::prev(waiting_.end());
  waiting.deadline = registry_.monotonic() + wait;
  if (!exchange.responder->wait(waiting)) return waiting_.pop_back();
  hub_.schedule.wake_at(waiting, std::min({waiting.deadline, next_body, registry_.monotonic() + isolated_wait}));
}

/// A list that lacks instances would make a proxy forget them. An error does not.
bool BlockingQueries::doubts_absence(const Client& client) const {
  const Question& question = client.answer->question;
  const bool of_one = question.is_of_one_service();
  if (client.index.is_of_another_life(started_s_, wire::index_seconds(registry_.wall_ms())) &&
      registry_.core().refill().may_lack) {
    registry_.notice(core::Reader::of_earlier_life);
    return !of_one || *client.answer->plain == "[]" || *client.answer->plain == "{}";
  }
  if (!of_one && is_refilling(registry_)) return true;
  const bool is_absent = of_one ? !lists_.service(question.name) : registry_.core().refill().empty;
  return is_absent && (is_refilling(registry_) || is_isolated());
}

void BlockingQueries::respond(const Client& client, bool has_changed) {
  if (has_changed && doubts_absence(client))
    return client.responder->respond(
        plain_error(503, "This node may lack instances: it has started without data, or is cut off."));
  Answer& answer = *client.answer;
  const wire::Index index = has_changed ? client.index.next(answer.counter, answer.hash) : client.index;
  Response response = lists_.response(answer, client.accepts_gzip);
  response.header_lines.append("X-Consul-KnownLeader: true\r\nX-Consul-LastContact: 0\r\nX-Consul-Index: ")
      .append(std::to_string(index.value()))
      .append("\r\n");
  client.responder->respond(std::move(response));
}

BlockingQueries::Waiting::Waiting(BlockingQueries& all, const WatchNames& names, const std::string& identity,
                                  Client client)
    : Waiter(all.hub_.schedule, names),
      all_(all),
      place_(all.hub_.poll_places, identity),
      client_(std::move(client)),
      hash_(client_.answer->hash) {}

void BlockingQueries::Waiting::serve() {
  Answer& answer = *client_.answer;
  const bool is_current = all_.lists_.refresh(answer);
  const core::Monotonic now = all_.registry_.monotonic();
  if (answer.hash == hash_ && now < deadline && !all_.is_isolated()) {
    const core::Monotonic next_body = is_current ? core::Monotonic::max() : answer.kept_until;
    return all_.hub_.schedule.wake_at(*this, std::min({deadline, next_body, now + isolated_wait}));
  }
  // The response may bring the next request of the connection, which needs the place of this one.
  BlockingQueries& all = all_;
  const Client client = client_;
  const bool has_changed = answer.hash != hash_ || !is_up_to_date(client.index, answer);
  all.waiting_.erase(in_list);
  all.respond(client, has_changed);
}

void BlockingQueries::Waiting::on_drain() {
  deadline = core::Monotonic{0};
  serve();
}

}  // namespace muster::api::consul
