#include "server/api/eureka/readers/readers.hpp"

#include <algorithm>
#include <chrono>
#include <string>

#include "server/api/common/doubt.hpp"
#include "server/api/eureka/negotiate.hpp"
#include "server/api/http/client_address.hpp"
#include "server/core/base/guesses.hpp"

namespace muster::api::eureka {
namespace {

/// The sizes of Spring's instances stand in until a full list has been served.
constexpr std::size_t usual_instance_bytes = 1'100, usual_compressed_instance_bytes = 60;

/// The default of all clients. An operator who lowers the retention keeps it at three intervals or more.
core::Monotonic usual_fetch_interval(const core::DeltaReach& reach) {
  return std::min<core::Monotonic>(std::chrono::seconds(30), reach.retention / 3);
}

/// Every reader reads within this time.
core::Monotonic round_of_reads(const core::DeltaReach& reach) {
  return std::max(reach.retention / 4, usual_fetch_interval(reach));
}

/// A newcomer can call nobody until it has its first list. Repairs have their own share of the budget. And
/// py-eureka-client can hang after a timeout.
bool is_urgent(const ReadPlan& plan, bool has_stayed) {
  if (plan.kind.py_eureka_client || plan.kind.async_python) return true;
  if (plan.reply == ListReply::wrong_hash || plan.reply == ListReply::all_instances) return true;
  if (plan.reply == ListReply::delta) return false;
  const KnownBy known_by = plan.reader.known_by;
  const bool is_newcomer = known_by == KnownBy::nothing || (known_by == KnownBy::source && !has_stayed);
  return is_newcomer || plan.reader.record->owes_full_read;
}

}  // namespace

Readers::Readers(Registry& registry, const Settings& settings, SendBudget& send_budget, std::mt19937_64& random)
    : registry_(registry),
      settings_(settings),
      send_budget_(send_budget),
      random_(random),
      node_(static_cast<std::uint32_t>(random())) {}

ReadPlan Readers::plan(const api::Exchange& exchange, ListReply wanted) {
  const Request& request = exchange.request;
  ReadPlan plan{.reply = wanted, .form = list_form(request), .kind = client_kind(request)};
  if (!request.caller) return plan;
  plan.kind.proxied = plan.kind.proxied || request.caller->through_proxy;
  plan.kind.script = plan.kind.script || request.method != Method::get;
  Arrival arrival{registry_.monotonic(), registry_.core().delta_reach()};
  // A new connection suggests a start or a failover, unless it is that of a proxy.
  const bool has_stayed = plan.kind.proxied || request.connection->eureka_reader != nullptr;
  plan.reader = table_.find(request, plan.kind, unknown_reader(wanted, arrival), {arrival.now, registry_.wall_ms()});
  if (wanted == ListReply::delta && must_wait_for_refill(request, plan)) return {.reply = ListReply::refusal};
  follow_cursor(exchange, plan, arrival);
  note_doubts(plan, arrival);
  arrival.was_away = arrival.is_late && has_stayed && plan.reader.known_by != KnownBy::source;

  if (!plan.kind.proxied) plan.revision_min = request.connection->eureka_reader->revision;
  if (wanted == ListReply::delta && settings_.delta && may_repair(plan, arrival) && take_repair(plan, arrival)) {
    plan.reply = kind_of_repair(plan);
    plan.window.reset();
  }
  plan.is_urgent = is_urgent(plan, has_stayed);
  return plan;
}

void Readers::follow_cursor(const api::Exchange& exchange, ReadPlan& plan, const Arrival& arrival) const {
  const Request& request = exchange.request;
  DeltaCursor& cursor = request.connection->eureka_reader->cursor;
  if (!settings_.short_deltas || !settings_.delta || !cursor.has_sole_reader(request, plan.kind)) cursor.end();
  if (cursor.has_ended()) return;
  const core::Monotonic arrived = arrival.now - exchange.responder->request_age();
  if (plan.reply == ListReply::full_list) {
    const bool is_repair = plan.reader.known_by == KnownBy::cookie && plan.reader.record->owes_full_read;
    return cursor.note_full_read(request, is_repair, arrived);
  }
  cursor.note_delta_read(arrived, arrival.reach.retention);
  plan.window = cursor.window(registry_.core(), first_usable_revision_, arrival.now);
}

std::optional<ListedState> Readers::postpone(const Request& request, const ReadPlan& plan) {
  if (!request.caller || plan.reply != ListReply::delta) return std::nullopt;
  std::optional<ListedState> kept = request.connection->eureka_reader->cursor.postpone(
      registry_.core().delta_reach().retention, registry_.monotonic());
  if (kept) ++counts_.postponed_deltas;
  return kept;
}

ReaderRecord Readers::unknown_reader(ListReply wanted, const Arrival& arrival) {
  // A fleet that starts together must not be repaired together.
  ReaderRecord record{.first_read = arrival.now,
                      .last_read = arrival.now,
                      .repaired_at = arrival.now - random_below(core::Monotonic(settings_.repair_period) / 2),
                      .cluster = arrival.reach.cluster};
  if (wanted == ListReply::delta) record.all_doubted_at = record.doubted_at = arrival.now;
  return record;
}

/// Whether the reader's list may be from before a loss of all data. A delta would make it fetch the full list, which
/// still lacks instances. Clients ask for deltas only when their list is not empty, so a new cluster refuses nothing.
bool Readers::must_wait_for_refill(const Request& request, const ReadPlan& plan) {
  const core::Caller& caller = *request.caller;
  const core::RefillView refill = registry_.core().refill();
  if (refill.phase == peer::RefillPhase::complete) return false;
  const ClientKind& kind = plan.kind;
  // Scripts and tests on the node's own host ask for a delta without having a list.
  const bool is_client =
      request.has_header("User-Agent") ? !kind.script : kind.py_eureka_client || kind.eureka_js_client;
  if (refill.single && is_on_own_host(caller) && !is_client) return false;
  ReaderRecord& record = *plan.reader.record;
  if (plan.reader.known_by == KnownBy::cookie &&
      (record.node == node_ || record.cluster == registry_.core().delta_reach().cluster))
    return false;
  if (may_claim(Claim::no_others_exist, registry_)) {
    const bool list_is_older = refill.phase == peer::RefillPhase::unread && (refill.empty || !is_on_own_host(caller));
    if (record.got_full_list || !list_is_older) return false;
    registry_.notice(core::Reader::of_earlier_life);
  } else if (record.got_full_list && !record.was_refused_in_refill && !plan.reader.has_neighbour) {
    // Spring would have returned the cookie of that list.
    if (!kind.apache_http_client) return false;
  }
  record.was_refused_in_refill = true;
  return true;
}

void Readers::note_doubts(const ReadPlan& plan, Arrival& arrival) const {
  const KnownBy known_by = plan.reader.known_by;
  if (known_by == KnownBy::nothing) return;
  ReaderRecord& record = *plan.reader.record;
  const core::DeltaReach& reach = arrival.reach;
  const core::Monotonic pause = arrival.now - record.last_read;
  if (plan.reply == ListReply::delta) arrival.is_steady = record.note_interval(pause, usual_fetch_interval(reach));
  // Only a proxy with a cookie store of its own makes readers share a cookie.
  if (known_by == KnownBy::cookie && !plan.kind.proxied) record.irregularity = 0;

  // A busy node serves documents that are some seconds old.
  const auto document_age_max = std::max<core::Monotonic>(reach.retention / 18, std::chrono::milliseconds(500));
  arrival.is_late = !plan.window && pause > reach.retention - document_age_max;
  // Moving is harmless among nodes that have stayed connected, since their deltas have the same changes.
  const bool may_have_moved =
      known_by == KnownBy::cookie ? record.node != node_ : known_by == KnownBy::source || record.is_shared();
  const bool may_have_other_list =
      may_have_moved && (record.cluster != reach.cluster || !applies(core::Guess::same_peers));
  if (record.cluster != reach.cluster) record.cluster = may_have_moved ? reach.cluster : 0;

  if (!record.doubted_at && (arrival.is_late || may_have_other_list)) record.doubted_at = arrival.now;
  if (may_have_other_list || (arrival.is_late && !arrival.is_steady)) record.all_doubted_at = arrival.now;
}

bool Readers::may_repair(const ReadPlan& plan, const Arrival& arrival) const {
  // Scripts keep no list, and ask for the delta to see the recent changes.
  if (plan.kind.script || (plan.kind.bare && !arrival.is_steady) || plan.reader.known_by == KnownBy::nothing)
    return false;
  if (!may_claim(Claim::no_others_exist, registry_)) return false;
  if (!plan.kind.py_eureka_client && !plan.kind.async_python) return true;
  // That client hangs if it needs the full list right after a failure. A doubt or an uneven interval suggests one.
  const ReaderRecord& record = *plan.reader.record;
  if (record.all_doubted_at && arrival.now < *record.all_doubted_at + round_of_reads(arrival.reach)) return false;
  return arrival.is_steady || record.is_shared();
}

/// Returns whether a repair is due and the budget allows it, and counts it if so.
bool Readers::take_repair(const ReadPlan& plan, const Arrival& arrival) {
  const ReaderRecord& record = *plan.reader.record;
  const core::Monotonic usual = usual_fetch_interval(arrival.reach);
  const bool is_random = record.is_shared() && arrival.now - record.first_read >= usual;
  const core::Monotonic interval =
      std::clamp(record.interval, is_random && applies(core::Guess::shared_interval) ? usual : core::Monotonic{0},
                 arrival.reach.retention);
  std::size_t bytes = bytes_per_instance_.at(plan.form.index());
  if (bytes == 0) bytes = plan.form.gzip ? usual_compressed_instance_bytes : usual_instance_bytes;
  bytes *= arrival.reach.instances;
  repair_period_.note_reader(bytes, interval, arrival.now);

  std::optional<core::Monotonic> advance = advance_for_doubt(plan.reader, arrival);
  std::uint64_t& count = advance ? counts_.repairs_in_doubt : counts_.regular_repairs;
  if (const core::Monotonic period = repair_period_.value(arrival.now); !advance && period.count() > 0) {
    const core::Monotonic overdue = arrival.now - record.repaired_at - period;
    if (overdue.count() >= 0 || (is_random && random_below(period) < std::min(interval, period / 3)))
      advance = std::chrono::seconds(1) + std::max(overdue, core::Monotonic{0}) / 30;
    if (advance && arrival.reach.is_overloaded) advance = core::Monotonic{0};  // only what readers in doubt leave
  }
  if (!advance) return false;
  const bool is_allowed = send_budget_.take_repair(bytes, *advance);
  ++(is_allowed ? count : counts_.postponed_repairs);
  return is_allowed;
}

/// Returns nothing unless a doubt calls for a repair now. See SendBudget::take_repair() for the result.
std::optional<core::Monotonic> Readers::advance_for_doubt(const FoundReader& reader, const Arrival& arrival) {
  constexpr core::Monotonic advance_min = std::chrono::seconds(1);
  const ReaderRecord& record = *reader.record;
  const core::Monotonic round = round_of_reads(arrival.reach);
  const bool is_same_reader = reader.known_by != KnownBy::source;
  if (arrival.is_late) return arrival.was_away ? SendBudget::repair_advance_max : advance_min;
  if (record.owes_full_read && !record.doubted_at && !record.is_shared()) return advance_min;
  // The first read after a failover comes while the node is busiest, so a doubt waits for the second.
  if (record.doubted_at && *record.doubted_at < arrival.now) {
    const core::Monotonic waited = arrival.now - *record.doubted_at;
    if (is_same_reader || (arrival.is_steady && !reader.has_neighbour) || waited >= round)
      return advance_min + waited / 15;
  }
  if (!record.is_shared() || !record.all_doubted_at) return std::nullopt;
  const core::Monotonic waited = arrival.now - *record.all_doubted_at;
  return waited >= round && waited < 2 * round ? std::optional(advance_min) : std::nullopt;
}

/// A wrong hash is cheaper for the node, whose full list is cached in parts. All instances suit every client.
ListReply Readers::kind_of_repair(const ReadPlan& plan) {
  const ClientKind& kind = plan.kind;
  // Behind a balancer, only a cookie shows that the reader has fetched the full list from another node.
  const bool takes_wrong_hash = kind.java && (!kind.proxied || kind.apache_http_client);
  return takes_wrong_hash && !plan.reader.record->owes_full_read ? ListReply::wrong_hash : ListReply::all_instances;
}

void Readers::served(const Request& request, const ReadPlan& plan, const Document* document, Response& response) {
  if (!request.caller || request.method != Method::get) return;
  const core::DeltaReach reach = registry_.core().delta_reach();
  const core::Now now{registry_.monotonic(), registry_.wall_ms()};
  const FoundReader& reader = plan.reader;
  note_served(*reader.record, plan.reply, reach);
  if (reader.new_record) note_served(*reader.new_record, plan.reply, reach);
  if (plan.reply == ListReply::full_list) {
    // The wrong hash may have gone to a request that had no cookie yet.
    if (ReaderRecord* const other = table_.find_by_source(request); other != nullptr && other->owes_full_read)
      note_repaired(*other, reach);
    const core::RefillView refill = registry_.core().refill();
    if (refill.phase == peer::RefillPhase::unread && !refill.empty) registry_.notice(core::Reader::got_instances);
  }
  const bool has_all = plan.reply == ListReply::full_list || plan.reply == ListReply::all_instances;
  if (has_all && document != nullptr && reach.instances > 0)
    bytes_per_instance_.at(plan.form.index()) = document->size() / reach.instances + 1;

  ReaderConnection& connection = *request.connection->eureka_reader;
  const std::optional<ListedState> listed = document != nullptr ? document->listed : std::nullopt;
  if (listed) connection.revision = listed->revision;
  if (plan.kind.script || plan.kind.bare || plan.kind.steeltoe) return;
  const std::string cookie =
      to_cookie(reader.new_record ? *reader.new_record : *reader.record, static_cast<std::uint32_t>(random_()), now);
  response.add_header("Set-Cookie", cookie + "; Path=/");  // a proxy may add a prefix to the path
  connection.cursor.note_response(listed, cookie.substr(cookie.rfind('.')), now.monotonic);
}

void Readers::note_served(ReaderRecord& record, ListReply reply, const core::DeltaReach& reach) {
  const bool is_full_list = reply == ListReply::full_list;
  record.last_read = registry_.monotonic();
  record.node = node_;
  record.got_full_list = record.got_full_list || is_full_list;
  record.saw_two_starts = record.saw_two_starts || (is_full_list && record.is_starting);
  record.is_starting = is_full_list && reach.instances > 0;
  if (reply == ListReply::wrong_hash) record.owes_full_read = true;
  // Any other full list may go to another reader, or to an application that does not store it.
  if (reply == ListReply::all_instances || (is_full_list && record.owes_full_read)) note_repaired(record, reach);
}

void Readers::note_repaired(ReaderRecord& record, const core::DeltaReach& reach) {
  // With an exact period, the same one of two readers that look like one could get every repair.
  record.repaired_at = registry_.monotonic() - random_below(core::Monotonic(settings_.repair_period) / 10);
  record.cluster = reach.cluster;
  record.doubted_at.reset();
  record.owes_full_read = false;
}

void Readers::refused(Connection& connection) {
  if (connection.eureka_reader) connection.eureka_reader->cursor.end();
}

ReaderCounts Readers::reader_counts() const {
  ReaderCounts out = counts_;
  out.repair_period = std::chrono::ceil<std::chrono::seconds>(repair_period_.value(registry_.monotonic()));
  return out;
}

core::Monotonic Readers::random_below(core::Monotonic limit) {
  return core::Monotonic(limit.count() > 0 ? random_() % static_cast<std::uint64_t>(limit.count()) : 0);
}

}  // namespace muster::api::eureka
