#include "server/api/v1/watches.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

#include "proto/model/number.hpp"
#include "server/api/common/client_kind.hpp"
#include "server/api/v1/parameters.hpp"
#include "server/api/v1/problems.hpp"
#include "server/api/v1/watcher_list.hpp"

namespace muster::api::v1 {
namespace {

/// How long to wait until this node has the writes that the client knows. They usually take milliseconds.
constexpr core::Monotonic catch_up_max{1'000'000};
/// Writes that have not arrived after this time were lost with their node, unless this node is isolated.
constexpr core::Monotonic lost_after{10'000'000};
constexpr core::Monotonic check_period{50'000};
/// Signs of life come up to this much early, so that many share one wake-up of the loop.
constexpr core::Monotonic sign_of_life_grid{50'000};
/// How often an idle stream gets a cursor although its client omits them. One that is too old leads to full lists.
constexpr core::Monotonic idle_cursor_period{30'000'000};
constexpr std::array<std::string_view, 1> empty_comment{":\n\n"};

}  // namespace

void ask_to_return(const Exchange& exchange, const Problem& problem) {
  if (exchange.request.header("Accept") != "text/event-stream" || !client_kind(exchange.request).browser)
    return exchange.respond(problem_response(problem));
  Response response;
  response.content_type = "text/event-stream";
  response.add_header("Cache-Control", "no-store");
  response.text = ": " + problem.detail + "\nretry: 1000\n\n";
  exchange.respond(std::move(response));
}

WatchStream::WatchStream(Watches& all, std::uint64_t id, const Request& request, WatchQuery query)
    : Waiter(all.hub_.schedule, query.names),
      all_(all),
      id_(id),
      place_(all.hub_.stream_places, request.caller->identity),
      client_(group_->streams.try_emplace(WatchClient(watch_client_of(request))).first),
      catch_up_until_(all.registry_.monotonic() + catch_up_max),
      alive_(query.alive),
      omitted_(query.omitted) {
  if (client_->second.count++ == 0) client_->second.since_ms = all.registry_.wall_ms();
  query.names = {};  // the group has them
  if (!query.cursor.empty()) start_ = std::make_unique<WatchQuery>(std::move(query));
  if (group_->updates) {
    updates().share();
    return;
  }
  group_->updates =
      std::make_shared<WatchUpdates>(all.registry_, all.background_, all.shared_, group_->topics, group_->readable,
                                     [group = group_.get()] { group->schedule.wake(*group); });
}

WatchStream::~WatchStream() {
  all_.hub_.counts.blocked -= blocked_ ? 1 : 0;
  if (--client_->second.count == 0) group_->streams.erase(client_);
}

bool WatchStream::open(Responder& responder, std::string_view warning) {
  Response head;
  head.content_type = "text/event-stream";
  // Without these, HAProxy holds events back to compress them, and nginx buffers them.
  head.add_header("Cache-Control", "no-store, no-transform").add_header("X-Accel-Buffering", "no");
  head.add_header("Muster-Stream", std::to_string(id_));
  add_warning(head, warning);
  stream_ = responder.open_stream(std::move(head), *this);
  return stream_ != nullptr;
}

/// Whether this node may lack writes that the client knows.
bool WatchStream::may_be_old() {
  if (lacking_ &&
      (all_.registry_.monotonic() > catch_up_until_ + lost_after || !all_.registry_.core().is_behind(*lacking_)))
    lacking_ = nullptr;
  return all_.isolated_ || lacking_;
}

/// Whether the last event `synced` still holds.
bool WatchStream::is_synced() {
  return synced_ && isolated_ == may_be_old();
}

bool WatchStream::is_up_to_date() {
  return progress_.revision == all_.registry_.core().revision() && is_synced();
}

/// Other services may have changed. To ask this costs far less than an empty part.
bool WatchStream::lacks_nothing() {
  return is_synced() && std::ranges::all_of(group_->topics, [this](const WatchTopic* topic) {
           return topic->kind != WatchTopic::Kind::all && topic->changed <= progress_.whole;
         });
}

/// Returns null if the part will be ready later.
WatchPartPtr WatchStream::next_part() {
  WatchUpdates& updates = this->updates();
  if (start_ && all_.registry_.core().is_behind(start_->position.known)) {
    if (all_.registry_.monotonic() < catch_up_until_) return nullptr;
    lacking_ = std::make_unique<model::VersionVector>(std::move(start_->position.known));
    start_ = nullptr;
  }
  const bool old = may_be_old();
  if (start_) {
    if (start_->caught_up == 0) start_->caught_up = all_.registry_.core().revision();
    if (!start_->held.vips.empty()) return updates.resume_held(start_->position, start_->held, old, start_->caught_up);
    return updates.resume(start_->position, start_->cursor, old, start_->caught_up);
  }
  if (!begun_) return updates.first(old);
  return updates.next(progress_, {.complete = complete_, .isolated = old}, !synced_ || isolated_ != old,
                      omitted_.not_up);
}

void WatchStream::serve() {
  if (blocked_) return;
  const core::Monotonic now = all_.registry_.monotonic();
  if ((now >= sign_of_life_ || !is_up_to_date()) && !advance(now)) return;
  if (!has_time()) all_.hub_.schedule.wake_at(*this, sign_of_life_);
}

/// Sends what is due. Returns false if some of it has to wait, and will wake this stream.
bool WatchStream::advance(core::Monotonic now) {
  if (now < cursor_due_ && lacks_nothing()) {
    const std::uint64_t revision = all_.registry_.core().revision();
    progress_ = {revision, revision};
    if (now < sign_of_life_) return true;
    if (!write(nullptr, empty_comment)) return false;
  } else {
    const WatchPartPtr part = next_part();
    if (!part) {
      all_.hub_.schedule.wake_at(*this, now + check_period);
      return false;
    }
    if (part->events == 0 && part->last && now < sign_of_life_ && !group_->readable.shows_all()) {
      progress_ = {part->revision, part->revision};  // only hidden services have changed
      return true;
    }
    send(part);
    if (!blocked_ && !part->last) all_.hub_.schedule.wake(*this);
    if (blocked_ || !part->last) return false;
  }
  sign_of_life_ = now + alive_ - (now + alive_) % sign_of_life_grid;
  return true;
}

/// Returns false if the client has yet to read what was sent before.
bool WatchStream::write(std::shared_ptr<const void> owner, std::span<const std::string_view> pieces) {
  if (stream_->write(std::move(owner), pieces)) return true;
  blocked_ = true;
  ++all_.hub_.counts.blocked;
  return false;
}

void WatchStream::send(const WatchPartPtr& part) {
  const core::Monotonic now = all_.registry_.monotonic();
  const bool is_brief = part->events == 0 && part->last && now < cursor_due_;
  if (!(is_brief ? write(part, empty_comment) : write(part, part->pieces()))) return;
  // The events of a part that is not the last count only with the next cursor.
  if (omitted_.idle_ids && !is_brief) cursor_due_ = part->last ? now + idle_cursor_period : core::Monotonic{0};
  all_.hub_.counts.events += part->events;
  progress_.revision = part->revision;
  if (part->last || part->complete) progress_.whole = part->revision;
  begun_ = true;
  start_ = nullptr;
  complete_ = complete_ || part->complete;
  if (part->complete) synced_ = false;  // lists without `synced` need one after them
  if (!part->synced) return;
  synced_ = true;
  complete_ = false;
  isolated_ = part->synced->isolated;
}

void WatchStream::on_writable() {
  blocked_ = false;
  --all_.hub_.counts.blocked;
  all_.hub_.schedule.wake(*this);
}

void WatchStream::on_client_gone() {
  destroy();
}

void WatchStream::end() {
  stream_->finish();
  destroy();
}

void WatchStream::destroy() {
  all_.streams_.erase(auto(id_));
}

/// Sends the last cursor, and ends the stream. The clients wait for different times, so that they do not all connect to
/// the next node at once.
void WatchStream::on_drain() {
  sign_of_life_ = cursor_due_ = core::Monotonic{0};
  serve();
  std::uniform_int_distribution<int> milliseconds(100, 1'000);
  const auto text =
      std::make_shared<const std::string>("retry: " + std::to_string(milliseconds(all_.random_)) + "\n\n");
  std::ignore = stream_->write({text, *text});  // A client that reads slowly does without it.
  end();
}

Watches::Watches(Registry& registry, Background& background, const WatchSettings& settings,
                 const model::InstanceLimits& limits)
    : registry_(registry),
      background_(background),
      settings_(settings),
      limits_(limits),
      hub_(registry, settings),
      random_(static_cast<std::minstd_rand::result_type>(registry.wall_ms())) {}

/// The newest lists stay, since other watchers may be about to get them.
void Watches::drop_caches() {
  shared_.parts = {};
  shared_.changes = {};
  shared_.lists.drop_old(registry_.monotonic());
}

/// Returns a problem if there is no place for another watcher.
std::optional<Problem> Watches::check_limits(const std::string& identity, const WatchNames& names) {
  if (const char* limit = hub_.refuse_if_full(identity, names)) return too_many_watchers(limit);
  return std::nullopt;
}

void Watches::open(const ExchangePtr& exchange) {
  WatchQuery query;
  if (!registry_.ready()) return ask_to_return(*exchange, not_ready_problem());
  if (const auto problem = read_watch_query(*exchange, registry_, limits_, settings_.services_max, query))
    return exchange->respond(problem_response(*problem));
  const std::string& identity = exchange->request.caller->identity;
  if (const auto problem = check_limits(identity, query.names)) return ask_to_return(*exchange, *problem);
  const std::string warning = std::exchange(query.warning, {});
  // The hash has a random seed. So behind a balancer, the id of a stream means nothing at another node.
  std::uint64_t id = registry_.core().name_hash()(std::to_string(++opened_));
  while (streams_.contains(id)) ++id;
  WatchStream& stream = streams_.try_emplace(id, *this, id, exchange->request, std::move(query)).first->second;
  if (!stream.updates().admit()) {
    stream.destroy();
    return ask_to_return(*exchange, busy_problem());
  }
  if (!stream.open(*exchange->responder, warning)) return stream.destroy();
  hub_.schedule.wake(stream);
}

void Watches::end(const ExchangePtr& exchange) {
  const auto id = model::parse_number<std::uint64_t>(exchange->target.segments.back());
  const auto found = id ? streams_.find(*id) : streams_.end();
  if (found == streams_.end() || found->second.place_.identity() != exchange->request.caller->identity)
    return exchange->respond(problem_response(unknown_stream()));
  found->second.end();
  Response response;
  response.status = 204;
  exchange->respond(std::move(response));
}

void Watches::wait(const ExchangePtr& exchange, core::Monotonic time, LongPoll::Attempt attempt) {
  if (const auto problem = check_limits(exchange->request.caller->identity, LongPoll::names_of(*exchange)))
    return exchange->respond(problem_response(*problem));
  LongPoll::begin(hub_.schedule, hub_.poll_places, *exchange, hub_.schedule.now() + time, std::move(attempt));
}

peer::Watchers Watches::watchers_of(std::string_view service, std::size_t limit) const {
  return list_watchers(service, limit, hub_.schedule.topics(), hub_.recent_polls(), registry_);
}

void Watches::set_isolated(bool isolated) {
  isolated_ = isolated;
  hub_.schedule.wake_all();
}

}  // namespace muster::api::v1
