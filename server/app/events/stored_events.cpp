#include "server/app/events/stored_events.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "proto/model/payload.hpp"
#include "server/app/process/clock.hpp"

namespace muster::app {
namespace {

constexpr std::size_t search_step_bytes = std::size_t{1} << 20;
constexpr std::size_t host_names_per_filter = 32;
constexpr std::chrono::minutes pause_after_failed_repair{1};
/// A block may end a little after the next has begun, if the clock was only adjusted.
constexpr core::WallMs visible_set_back_ms = 15'000;

/// The checksum of a row covers its events and its last number, but not its first.
store::EventSpan checked_span(store::EventSpan span, std::string_view block) {
  span.first = first_number_in(block).value_or(span.first);
  return span;
}

/// Moves the oldest block out of `latest`.
void pass_over_oldest(StoredEvents::Latest& out, const StoredEvents::OnOlder& on_older) {
  const store::EventBlock& block = out.latest.front();
  for (const std::string_view bytes : split_events(block.bytes)) {
    const Event event = decode_event(bytes);
    if (on_older) on_older(event);
    out.latest_older_ms = std::max(out.latest_older_ms, event.at_ms);
    if (event.clock == 0) continue;
    std::uint64_t& clock = out.older_clocks[event.node];
    clock = std::max(clock, event.clock);
  }
  out.reach = {block.span.last + 1, block.span.until_ms};
  out.latest.pop_front();
}

/// `before` is the span of the preceding block. A start is always the first event of its block.
void add_interruptions(const store::EventSpan& before, const store::EventSpan& span, std::string_view block,
                       std::vector<store::EventGap>& out) {
  using Reason = store::EventGap::Reason;
  if (span.from_ms < before.until_ms - visible_set_back_ms)
    out.push_back({before.until_ms, span.from_ms, Reason::set_back, before.last});
  const std::vector<std::string_view> events = split_events(block);
  if (events.empty()) return;
  const Event first = decode_event(events.front());
  if (first.cause != cause_number("node_started") || !first.other_ms) return;
  const bool was_killed = first.number - before.last > numbers_lost_by_a_kill;
  out.push_back(
      {*first.other_ms, first.at_ms, was_killed ? Reason::ended : Reason::stopped, was_killed ? first.number - 1 : 0});
}

void learn_hosts_of_registry(EventSearch& search, const core::RegistryView& registry) {
  model::PayloadView payload;
  for (const core::SegmentPtr& segment : registry.segments) {
    for (const core::EntryPtr& entry : segment->entries) {
      if (!model::unpack(*entry->record.registration->payload, payload)) continue;
      Event event{.name = *entry->service, .id = entry->id, .host_name = payload.host_name};
      if (!search.names_host(event)) continue;
      event.address = model::parse_ip_address(payload.address);
      search.learn_host(event);
    }
  }
}

}  // namespace

StoredEvents::Loaded StoredEvents::load(std::size_t latest_bytes, const OnOlder& on_older) {
  Loaded out;
  const store::Problem problem = file_.load(out.found);
  if (out.found) {
    std::vector<store::EventGap> lost;
    out.report = with_repair([&] {
      out.latest = {{}, file_.reach(), 0, {}};
      out.interruptions.clear();
      store::EventSpan before{.last = file_.reach().first - 1, .until_ms = file_.reach().since_ms};
      std::size_t size = 0;
      return index_file(lost, [&](const store::EventSpan& span, std::string_view block) {
        add_interruptions(std::exchange(before, span), span, block, out.interruptions);
        out.latest.latest.push_back({span, std::string(block)});
        for (size += block.size(); size - out.latest.latest.front().bytes.size() > latest_bytes;) {
          size -= out.latest.latest.front().bytes.size();
          pass_over_oldest(out.latest, on_older);
        }
      });
    });
    out.report.lost = std::move(lost);
    if (const store::EventMark& mark = out.found->mark; out.report.problem) {  // so that queries turn to the file
      out.latest.latest.clear();
      out.latest.reach = {mark.last + 1, mark.at_ms};
      out.latest.latest_older_ms = std::numeric_limits<core::WallMs>::max();
    }
  }
  if (!out.report.problem) out.report.problem = problem;
  return out;
}

/// Events are lost wherever the numbers have a hole that neither a kill nor number_above_earlier_runs() explains.
store::Problem StoredEvents::index_file(std::vector<store::EventGap>& lost, const Visit& visit) {
  index_ = {};
  lost.clear();
  store::EventSpan before{.last = file_.reach().first - 1, .until_ms = file_.reach().since_ms};
  const auto note_hole_before = [&](std::uint64_t number, core::WallMs at_ms) {
    if (number > before.last && (number - 1 - before.last) % numbers_lost_by_a_kill != 0 &&
        (number - 1) % numbers_lost_by_a_kill != 0)
      lost.push_back({std::min(before.until_ms, at_ms), std::max(before.until_ms, at_ms),
                      store::EventGap::Reason::not_stored, number - 1});
  };
  store::Problem problem = file_.read({}, [&](const store::EventSpan& stored, std::string_view block) {
    const store::EventSpan span = checked_span(stored, block);
    note_hole_before(span.first, span.from_ms);
    before = span;
    index_.add(span, block);
    if (visit) visit(span, block);
    return true;
  });
  lacks_blocks_ = problem.has_value();
  if (!problem) note_hole_before(file_.mark().last + 1, file_.mark().at_ms);
  return problem;
}

/// Runs `work`. If that meets damage, repairs the file and runs it once more.
StoredEvents::Report StoredEvents::with_repair(const std::function<store::Problem()>& work) {
  Report out{.problem = work()};
  if (out.problem && (file_.is_damaged() || lacks_blocks_) && Clock::monotonic() >= next_repair_) {
    const bool repairs = file_.is_damaged();
    store::Problem failure = repairs ? file_.repair() : std::nullopt;
    if (!failure) failure = index_file(out.lost, {});
    if (failure) {
      out.problem->append("; ").append(*failure);
    } else {
      if (repairs) out.repair = out.problem;
      out.problem = work();
    }
    if (out.problem) next_repair_ = Clock::monotonic() + pause_after_failed_repair;
  }
  out.reach = file_.reach();
  index_.drop_below(out.reach.first);
  return out;
}

StoredEvents::Report StoredEvents::write(const store::EventBlocks& blocks, const store::EventMark& mark,
                                         const std::shared_ptr<const store::EventContext>& context,
                                         const store::EventExpiry& expiry) {
  return with_repair([&] {
    store::Problem problem = file_.write(blocks, mark, context, expiry);
    for (const auto& block : blocks)
      if (!problem && block->span.first > index_.last()) index_.add(block->span, block->bytes);
    return problem;
  });
}

StoredEvents::Report StoredEvents::search(EventSearch& search, const store::EventBlocks& waiting,
                                          const core::RegistryView* registry) {
  const EventSearch begun = search;
  return with_repair([&]() -> store::Problem {
    if (lacks_blocks_) return "events.db could not be read to its end";
    search = begun;
    return search.needs_hosts() ? find_hosts(search, waiting, registry) : find_events(search, waiting);
  });
}

/// Damage can make SQLite skip rows without an error, so the sizes are compared with the index.
store::Problem StoredEvents::read(const EventIndex::Run& run, bool backwards, const Visit& visit) {
  std::size_t bytes = 0;
  store::Problem problem =
      file_.read({run.first, run.last, backwards}, [&](const store::EventSpan& span, std::string_view block) {
        bytes += block.size();
        visit(checked_span(span, block), block);
        return true;
      });
  if (problem || bytes == run.bytes || run.first < file_.reach().first) return problem;
  file_.note_damage();
  return "events.db lacks events that it had";
}

store::Problem StoredEvents::find_events(EventSearch& search, const store::EventBlocks& waiting) {
  const bool backwards = search.range().backwards;
  const auto offer = [&](const store::EventSpan& span, std::string_view block) {
    if (search.is_done() || span.last < search.unread().first || span.first > search.unread().last) return;
    search.offer_block(block);
    search.read_through(backwards ? span.first : span.last);
  };
  if (backwards)
    for (auto block = waiting.rbegin(); block != waiting.rend(); ++block) offer((*block)->span, (*block)->bytes);
  for (std::size_t bytes = 0; !search.is_done();) {
    const auto run = index_.next(search.unread(), search.query());
    if (!run) break;
    if (bytes >= search_step_bytes) return std::nullopt;
    if (store::Problem problem = read(*run, backwards, offer)) return problem;
    search.read_through(backwards ? run->first : run->last);
    bytes += run->bytes;
  }
  if (!backwards)
    for (const auto& block : waiting) offer(block->span, block->bytes);
  search.read_through(backwards ? search.unread().first : search.unread().last);
  return std::nullopt;
}

StoredEvents::HostName& StoredEvents::host_name_of(const api::v1::EventQuery& query) {
  std::deque<HostName>& names = host_names_[std::string(query.readable.key())];
  const std::string name = query.host.value_or("");
  if (const auto found = std::ranges::find(names, name, &HostName::name); found != names.end()) return *found;
  if (names.size() >= host_names_per_filter) names.pop_front();
  return names.emplace_back(HostName{name});
}

store::Problem StoredEvents::find_hosts(EventSearch& search, const store::EventBlocks& waiting,
                                        const core::RegistryView* registry) {
  HostName& host = host_name_of(search.query());
  const auto learn = [&](const store::EventSpan&, std::string_view block) {
    for (const std::string_view bytes : split_events(block))
      if (const Event event = decode_event(bytes); event.address && search.names_host(event))
        host.addresses.insert(event.address->bytes);
  };
  std::size_t bytes = 0;
  while (const auto run = index_.next({.first = host.next}, {})) {
    if (bytes >= search_step_bytes) return std::nullopt;
    if (store::Problem problem = read(*run, /*backwards=*/false, learn)) return problem;
    host.next = run->last + 1;
    bytes += run->bytes;
  }
  for (const auto& block : waiting) learn(block->span, block->bytes);
  if (registry != nullptr) learn_hosts_of_registry(search, *registry);
  search.learn_last_hosts(host.addresses);
  return std::nullopt;
}

}  // namespace muster::app
