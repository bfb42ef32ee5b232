#include "server/api/consul/blocking_queries.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "proto/consul/scalars.hpp"
#include "proto/model/service_alias.hpp"
#include "server/api/common/client_kind.hpp"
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
  return index.has_hash(answer.hash) && (index.counter() >= answer.counter || !answer.has_collided);
}

}  // namespace

std::optional<core::Monotonic> read_wait(const Exchange& exchange) {
  const std::string_view text = exchange.target.parameter("wait").value_or("");
  const auto given = wire::parse_duration(text.empty() ? "0" : text);
  if (given) return given->count() == 0 ? usual_wait : std::min<core::Monotonic>(*given, wait_max);
  exchange.fail(400, "Invalid wait time");
  return std::nullopt;
}

void refuse_waiting(const Exchange& exchange, const char* limit) {
  exchange.fail(429, "Too many clients wait for changes at this node: see the setting " + std::string(limit));
}

void BlockingQueries::ask(const Exchange& exchange, Question question) {
  const auto index = wire::Index::parse(exchange.target.parameter("index").value_or(""));
  if (!index) return exchange.fail(400, "Invalid index");
  std::string key = question.key();
  Client client{exchange.responder, std::move(question), std::move(key), *index, accepts_gzip(exchange.request)};
  const auto given = read_wait(exchange);
  if (!given) return;
  core::Monotonic wait = *given;

  if (exchange.target.parameter("consistent") && is_isolated())
    return exchange.fail(503, "This node is cut off from its peers. Use another node, or leave out `consistent`.");
  const Question& asked = client.question;
  if (index->value() == 0) {
    if (may_lack_instances(registry_)) {
      const ClientKind kind = client_kind(exchange.request);
      client.is_script = kind.script || kind.bare;
    }
    if (asked.is_of_one_service()) hub_.note_poll(exchange.request, asked.name, {});
    return respond_with_newest(std::move(client));
  }
  const LiveList::Followed found = lists_.follow(asked, client.key, core::Monotonic::max(), nullptr, {});
  const auto answer = std::static_pointer_cast<const Answer>(found.list);
  const bool has_changed = answer && !is_up_to_date(client.index, *answer);
  if (has_changed) {
    const bool is_restless = client.index.counter() > wire::index_seconds(registry_.wall_ms()) + restless_lead_s;
    wait = is_restless ? std::min(wait, restless_pause) : core::Monotonic{0};
  }
  if (asked.is_of_one_service()) hub_.note_poll(exchange.request, asked.name, wait);
  if (answer && wait.count() == 0) return respond(client, answer, has_changed);

  WatchNames names;
  // An alias does not tell which service it will stand for, so each change is looked at.
  if (asked.is_of_one_service() && !model::has_form_of_alias(asked.name)) names.services = {asked.name};
  const std::string& identity = exchange.request.caller->identity;
  if (const char* limit = hub_.refuse_if_full(identity, names)) return refuse_waiting(exchange, limit);

  Waiting& waiting = waiting_.emplace_back(*this, names, identity, std::move(client));
  waiting.in_list = std::prev(waiting_.end());
  waiting.deadline = registry_.monotonic() + wait;
  if (!exchange.responder->wait(waiting)) return waiting_.pop_back();
  if (!answer) return hub_.schedule.wake(waiting);
  waiting.hash = answer->hash;
  waiting.known_state = found.state;
  hub_.schedule.wake_at(waiting, std::min(waiting.deadline, registry_.monotonic() + isolated_wait));
}

void BlockingQueries::respond_with_newest(Client client) {
  const auto kept = std::make_shared<const Client>(std::move(client));
  lists_.read(kept->question, kept->key, [this, kept](const ListResult& result) {
    if (!result.list) return kept->responder->respond(plain_error(503, too_many_lists));
    respond(*kept, result.as<Answer>(), /*has_changed=*/true);
  });
}

/// A list that lacks instances would make a proxy forget them. An error does not.
bool BlockingQueries::doubts_absence(const Client& client, const Answer& answer) const {
  const Question& question = client.question;
  const bool of_one = question.is_of_one_service();
  if (client.index.is_of_another_life(started_s_) && may_lack_instances(registry_)) {
    registry_.notice(core::Reader::of_earlier_life);
    return !of_one || answer.empty();
  }
  const bool is_absent = of_one ? !answer.has_instances : registry_.core().refill().empty;
  if (is_absent && is_isolated()) return true;
  if (of_one && !is_absent) return false;
  return !may_claim(client.is_script && !of_one ? Claim::probably_no_others : Claim::no_others_exist, registry_);
}

void BlockingQueries::respond(const Client& client, const AnswerPtr& answer, bool has_changed) {
  if (has_changed && doubts_absence(client, *answer))
    return client.responder->respond(
        plain_error(503, "This node may lack instances: it has started without data, or is cut off."));
  const wire::Index index = has_changed ? client.index.next(answer->counter, answer->hash) : client.index;
  client.responder->respond(answer_response(answer, client.accepts_gzip, index.value()));
}

BlockingQueries::Waiting::Waiting(BlockingQueries& all, const WatchNames& names, const std::string& identity,
                                  Client client)
    : Waiter(all.hub_.schedule, names),
      all_(all),
      place_(all.hub_.poll_places, identity),
      client_(std::move(client)),
      since_(all.registry_.monotonic()) {}

void BlockingQueries::Waiting::serve() {
  const core::Monotonic now = all_.registry_.monotonic();
  const bool is_over = now >= deadline || all_.is_isolated();
  if (is_over) known_state.reset();  // the response needs the list
  const LiveList::Followed found = all_.lists_.follow(client_.question, client_.key, since_, group_, known_state);
  auto answer = std::static_pointer_cast<const Answer>(found.list);
  const core::Monotonic again_at = std::min(found.again_at, now + isolated_wait);
  if (!answer && is_over) {
    // An older answer will do if it is the one that the client has.
    answer = all_.lists_.last(client_.key);
    if (!answer || !is_up_to_date(client_.index, *answer)) return all_.hub_.schedule.wake_at(*this, again_at);
  }
  if (answer && !hash && is_up_to_date(client_.index, *answer)) hash = answer->hash;
  if (found.list && answer->hash == hash) known_state = found.state;
  if (!is_over && (!answer || answer->hash == hash))
    return all_.hub_.schedule.wake_at(*this, std::min(deadline, again_at));
  // The response may bring the next request of the connection, which needs the place of this one.
  BlockingQueries& all = all_;
  const Client client = std::move(client_);
  const bool has_changed = answer->hash != hash || !is_up_to_date(client.index, *answer);
  all.waiting_.erase(in_list);
  all.respond(client, answer, has_changed);
}

void BlockingQueries::Waiting::on_drain() {
  deadline = core::Monotonic{0};
  serve();
}

}  // namespace muster::api::consul
