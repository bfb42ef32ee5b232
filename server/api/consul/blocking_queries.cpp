#include "server/api/consul/blocking_queries.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <iterator>
#include <utility>

#include "proto/consul/scalars.hpp"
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
/// An index with a lower counter is one of a real Consul.
constexpr std::uint64_t own_counter_min = 1'000'000;
constexpr std::uint64_t hash_mask = (std::uint64_t{1} << BlockingQueries::hash_bits) - 1;

std::uint64_t counter_of(std::uint64_t index) {
  return index >> BlockingQueries::hash_bits;
}

bool has_hash(std::uint64_t index, const Answer& answer) {
  return index != 0 && (index & hash_mask) == (answer.hash & hash_mask);
}

}  // namespace

void BlockingQueries::ask(const Exchange& exchange, Question question) {
  Client client{exchange.responder, nullptr, 0, accepts_gzip(exchange.request)};
  const std::string_view index = exchange.target.parameter("index").value_or("");
  const auto [end, error] = std::from_chars(index.data(), index.data() + index.size(), client.index);
  if (!index.empty() && (error != std::errc() || end != index.data() + index.size()))
    return exchange.fail(400, "Invalid index");
  if ((counter_of(client.index) + 1) >> (index_bits - hash_bits) != 0) client.index = 0;
  const std::string_view wait_text = exchange.target.parameter("wait").value_or("");
  const auto given = wire::parse_duration(wait_text.empty() ? "0" : wait_text);
  if (!given) return exchange.fail(400, "Invalid wait time");
  core::Monotonic wait = given->count() == 0 ? usual_wait : std::min<core::Monotonic>(*given, wait_max);

  if (exchange.target.parameter("consistent") && is_isolated())
    return exchange.fail(503, "This node is cut off from its peers. Use another node, or leave out `consistent`.");
  client.answer = lists_.find(std::move(question));
  const Question& asked = client.answer->question;
  const bool is_current = lists_.refresh(*client.answer);
  const bool has_changed = !has_hash(client.index, *client.answer);
  if (has_changed) {
    const bool is_restless = counter_of(client.index) > index_seconds(registry_.wall_ms()) + restless_lead_s;
    wait = is_restless ? std::min(wait, restless_pause) : core::Monotonic{0};
  }
  if (asked.is_of_one_service()) hub_.note_poll(exchange.request, asked.name, wait);
  if (wait.count() == 0) return respond(client, has_changed);

  WatchNames names;
  if (asked.is_of_one_service()) names.services = {asked.name};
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
  const std::uint64_t counter = counter_of(client.index);
  if (counter >= own_counter_min && counter < started_s_ && registry_.core().refill().may_lack) {
    registry_.notice(core::Reader::of_earlier_life);
    return !of_one || *client.answer->plain == "[]";
  }
  if (!of_one && is_refilling(registry_)) return true;
  const bool is_absent = of_one ? !registry_.service(question.name) : registry_.core().refill().empty;
  return is_absent && (is_refilling(registry_) || is_isolated());
}

void BlockingQueries::respond(const Client& client, bool has_changed) {
  if (has_changed && doubts_absence(client))
    return client.responder->respond(
        plain_error(503, "This node may lack instances: it has started without data, or is cut off."));
  Answer& answer = *client.answer;
  const std::uint64_t counter = std::max(counter_of(client.index) + 1, answer.counter);
  const std::uint64_t index = has_changed ? counter << hash_bits | (answer.hash & hash_mask) : client.index;
  Response response = lists_.response(answer, client.accepts_gzip);
  response.header_lines.append("X-Consul-KnownLeader: true\r\nX-Consul-LastContact: 0\r\nX-Consul-Index: ")
      .append(std::to_string(index))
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
  const bool has_changed = answer.hash != hash_ || !has_hash(client.index, answer);
  all.waiting_.erase(in_list);
  all.respond(client, has_changed);
}

void BlockingQueries::Waiting::on_drain() {
  deadline = core::Monotonic{0};
  serve();
}

}  // namespace muster::api::consul
