#include "client/cli/history/reading.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "client/cli/history/event_pages.hpp"
#include "client/cli/history/period.hpp"
#include "client/cli/output.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli::history {
namespace {

/// The rest of the memory is for the events with which other nodes fill the gaps.
constexpr std::size_t own_bytes_max = PackedEvents::bytes_max - (std::size_t{1} << 20);
/// Another node is asked only for so many of the longest gaps, since each makes it search its file.
constexpr std::size_t gaps_asked_max = 20;
/// A node that returns notices within this time that an instance has left meanwhile.
constexpr std::chrono::minutes catching_up_max{5};
/// A node that is cut off misses its peers one by one, the first so much earlier than the last.
constexpr std::chrono::seconds losing_peers_max{5};

Admin::Query history_filter(const Arguments& arguments, std::optional<Moment> since, std::optional<Moment> until) {
  Admin::Query filter;
  if (since) filter.emplace_back("since", time_text(*since));
  if (until) filter.emplace_back("until", time_text(*until));
  if (arguments.has("SERVICE")) filter.emplace_back("service", arguments.text("SERVICE"));
  return filter;
}

/// Reverses the events that were appended, which came newest first, and drops those before `since`. Of earlier times, a
/// node that has started empty knows only each instance's last change, which tells a false story.
template <class Event>
void order_appended(std::vector<Event>& events, std::size_t first, std::optional<Moment> since) {
  const auto begin = events.begin() + static_cast<std::ptrdiff_t>(first);
  std::reverse(begin, events.end());
  events.erase(std::remove_if(begin, events.end(), [&](const Event& one) { return one.from < since; }), events.end());
}

/// Removes those of the first `count` events that match.
template <class Event, class Matches>
void erase_among_first(std::vector<Event>& events, std::size_t count, Matches matches) {
  const auto end = events.begin() + static_cast<std::ptrdiff_t>(count);
  events.erase(std::remove_if(events.begin(), end, matches), end);
}

/// A node that was cut off may have missed events, but its record is better than none.
enum class Witness : std::uint8_t { connected, also_isolated };

class HistoryReader {
 public:
  HistoryReader(Session& session, const Arguments& arguments, PackedEvents& events)
      : session_(session), arguments_(arguments), events_(events) {}

  Coverage read();

 private:
  void read_own_events();
  void read_earlier_outages();
  void fill_gaps();
  Settings settings_for(const std::string& url) const;
  void drop_isolation_among_absent(const std::vector<std::string>& urls, std::int64_t others);
  void fill_from(const std::string& url, bool with_start, Witness witness);
  Gaps read_gap(Session& peer, const std::string& url, const Gap& gap, Witness witness);
  void add_returns(Session& peer, std::size_t own);
  void drop_replaced_events(std::size_t own, const Gaps& covered);
  void drop_replaced_outages(std::size_t own, const Gaps& covered);
  void correct_isolation(std::size_t own_of_registry, const Gaps& covered);
  void show_progress(std::size_t more);

  Session& session_;
  const Arguments& arguments_;
  PackedEvents& events_;
  Coverage coverage_;
  Moment asked_since_;
  std::string own_node_;                      ///< its id
  std::string own_address_;                   ///< its name in the events of other nodes
  bool is_of_pair_ = false;                   ///< the cluster has only one other node
  std::set<std::string> isolated_witnesses_;  ///< the URLs of nodes that were cut off during a gap of this one
  std::set<std::string> silent_urls_;         ///< of nodes that could not be asked
  Progress progress_;
  std::int64_t count_ = 0;
};

void HistoryReader::show_progress(std::size_t more) {
  count_ += static_cast<std::int64_t>(more);
  progress_.show("read " + counted(count_, "event"));
}

Coverage HistoryReader::read() {
  const Period period = period_of(arguments_);
  asked_since_ = period.since.value_or(period.until.value_or(current_moment()) - std::chrono::hours(24));
  coverage_.until = period.until;
  session_.prefer_ready_node();
  read_own_events();
  using enum Coverage::Shortfall;
  if (coverage_.shortfall == none || coverage_.shortfall == not_kept) read_earlier_outages();
  fill_gaps();
  return coverage_;
}

void HistoryReader::read_own_events() {
  const Admin::Query filter = history_filter(arguments_, asked_since_, coverage_.until);
  OlderEvents pages([&](Admin::Query query, bool is_first) {
    query.insert(query.end(), filter.begin(), filter.end());
    return session_.read(session_.ask_events(query, /*with_opt_in_events=*/true, is_first ? "" : session_.node()));
  });
  Moment last_read = current_moment();
  while (pages.has_more() && events_.bytes() < own_bytes_max) {
    const std::vector<Document> page = pages.next();
    for (const Document& event : page) events_.add(event);
    if (!page.empty()) last_read = std::min(moment_of(page.back()["at"]).value_or(last_read), current_moment());
    show_progress(page.size());
  }
  own_node_ = pages.page()["node"].text();
  const std::optional<Moment> kept_since = pages.has_more() ? std::nullopt : pages.kept_since();
  coverage_.has_joined_late =
      std::ranges::any_of(events_.of_instances, [&](const InstanceEvent& one) { return one.from < kept_since; });
  order_appended(events_.of_instances, 0, kept_since);
  order_appended(events_.of_outages, 0, std::nullopt);  // an outage that it has learned of may still last
  order_appended(events_.of_registry, 0, kept_since);
  Moment since = pages.is_partial() ? last_read : kept_since.value_or(last_read);
  if (!kept_since && !pages.has_more())
    for (const InstanceEvent& event : events_.of_instances) since = std::min(since, event.from);
  coverage_.since = std::clamp(since, asked_since_, std::max(asked_since_, coverage_.until.value_or(since)));
  using enum Coverage::Shortfall;
  if (pages.is_partial()) {
    coverage_.shortfall = unreadable;
  } else if (coverage_.since > asked_since_) {
    coverage_.shortfall = pages.has_more() ? too_many : not_kept;
  }
  coverage_.of_node = pages.gaps();
  coverage_.gaps = without(credible(pages.gaps()), {Moment::min(), coverage_.since});
  if (coverage_.until) coverage_.gaps = without(coverage_.gaps, {*coverage_.until, Moment::max()});
}

/// An outage that has begun before the period may have no event in it, and its end does not tell its cause.
void HistoryReader::read_earlier_outages() {
  Admin::Query query = history_filter(arguments_, std::nullopt, asked_since_);
  query.emplace_back("cause", "outage_began,outage_ended,failover_began,failover_ended");
  query.emplace_back("limit", std::to_string(page_events_max));
  const Document page = session_.read(session_.ask_events(query, /*with_opt_in_events=*/false, session_.node()));
  for (const Document& event : page["events"].items())
    if (is_outage_event(event)) events_.add(event);
}

/// The nodes that the user has named come first. Only they are asked for the time before this node's first event:
/// nearly every young cluster lacks that, and the addresses that it names may be out of reach from here.
void HistoryReader::fill_gaps() {
  std::vector<std::string> urls = arguments_.settings().nodes;
  std::erase(urls, session_.node());
  const std::size_t named = urls.size();
  const bool is_unreadable = coverage_.shortfall == Coverage::Shortfall::unreadable;
  if (named == 0 && coverage_.gaps.empty() && !is_unreadable) return;
  std::int64_t others = 0;
  if (const auto response = session_.admin().request({.path = "/v1/peers", .node = session_.node()})) {
    const Document cluster = Document::parse(response->body);
    own_address_ = cluster["address"].text();
    const auto is_member = [](const Document& peer) { return !peer["former"]; };
    others = std::max<std::int64_t>(cluster["expected"].number(),
                                    std::ranges::count_if(cluster["peers"].items(), is_member));
    is_of_pair_ = others == 1;
    others = std::max<std::int64_t>(others, std::ssize(cluster["nodes"].items()));
    for (const Document& node : cluster["nodes"].items()) {
      const std::string url = node.text();
      const bool exposes_token = session_.node().starts_with("https:") && !url.starts_with("https:");
      if (!exposes_token && std::ranges::find(urls, url) == urls.end()) urls.push_back(url);
    }
  }
  drop_isolation_among_absent(urls, others);
  for (const Witness witness : {Witness::connected, Witness::also_isolated}) {
    for (std::size_t at = 0; at < urls.size(); ++at) {
      const std::string& url = urls[at];
      try {
        if (!silent_urls_.contains(url) && (witness == Witness::connected || isolated_witnesses_.contains(url)))
          fill_from(url, at < named || is_unreadable, witness);
      } catch (const Failure&) {
        silent_urls_.insert(url);  // what it could not fill remains a gap, of which the reader is told
      }
      if (at < named && silent_urls_.contains(url)) coverage_.unanswered = url;
    }
  }
}

Settings HistoryReader::settings_for(const std::string& url) const {
  Settings settings = settings_for_commands(arguments_);
  settings.nodes = {url};
  settings.log = [](std::string_view) {};
  return settings;
}

/// A node has missed nothing while all `others` were stopped, ended or paused. It misses them a little earlier and
/// longer than they are away, and these margins are no gaps either.
void HistoryReader::drop_isolation_among_absent(const std::vector<std::string>& urls, std::int64_t others) {
  const auto first = std::ranges::find_if(coverage_.gaps, &Gap::is_isolation);
  if (first == coverage_.gaps.end() || others == 0) return;
  const Admin::Query query{{"since", time_text(first->from)}, {"limit", "1"}};
  std::set<std::string> answered;
  Gaps all_absent{{Moment::min(), Moment::max()}};
  for (const std::string& url : urls) {
    if (all_absent.empty()) return;
    Session peer(arguments_, settings_for(url));
    peer.admin().use_only_configured_nodes();
    const auto response = peer.ask_events(query, /*with_opt_in_events=*/false);
    if (!response) {
      silent_urls_.insert(url);
      continue;
    }
    const Document page = Document::parse(response->body);
    if (page["node"].is(own_node_) || !answered.insert(page["node"].text()).second) continue;
    Gaps absences;
    add_gaps(page, absences);
    std::erase_if(absences, [](const Gap& gap) { return !gap.is_absence(); });
    all_absent = overlaps_of(all_absent, credible(absences));
  }
  if (std::ssize(answered) < others) return;
  Gaps rest;
  for (const Gap& gap : coverage_.gaps) {
    Gaps parts{gap};
    if (const Gaps harmless = overlaps_of(parts, all_absent); gap.is_isolation() && !harmless.empty()) {
      for (const Gap& time : harmless) parts = without(parts, time);
      std::erase_if(parts, [](const Gap& part) { return !is_notable(part); });
    }
    rest.insert(rest.end(), parts.begin(), parts.end());
  }
  coverage_.gaps = std::move(rest);
}

void HistoryReader::fill_from(const std::string& url, bool with_start, Witness witness) {
  Session peer(arguments_, settings_for(url));
  peer.admin().use_only_configured_nodes();
  const auto take = [&](const Gap& gap) {
    Gaps covered = read_gap(peer, url, gap, witness);
    for (const Gap& part : covered) {
      coverage_.gaps = without(coverage_.gaps, part);
      coverage_.filled.push_back({part, url});
    }
    return covered;
  };
  Gaps wanted = coverage_.gaps;
  // Of two nodes, neither is cut off alone. So the other one has no better record of an isolation.
  if (is_of_pair_ || witness == Witness::also_isolated) std::erase_if(wanted, std::mem_fn(&Gap::is_isolation));
  std::ranges::stable_sort(wanted, {}, [](const Gap& gap) { return gap.from - gap.until; });
  wanted.resize(std::min(wanted.size(), gaps_asked_max));
  for (const Gap& gap : wanted) take(gap);

  if (!with_start || coverage_.since <= asked_since_ || coverage_.shortfall == Coverage::Shortfall::too_many) return;
  const Gaps covered = take({asked_since_, coverage_.since, "not_kept"});
  if (covered.empty()) return;
  Gaps rest{{covered.front().from, coverage_.since, "not_kept"}};
  for (const Gap& part : covered) rest = without(rest, part);
  coverage_.gaps.insert(coverage_.gaps.begin(), rest.begin(), rest.end());
  coverage_.since = covered.front().from;
  if (coverage_.since == asked_since_) coverage_.shortfall = Coverage::Shortfall::none;
}

/// Adds the events of the times that the other node has recorded itself, and returns these times.
Gaps HistoryReader::read_gap(Session& peer, const std::string& url, const Gap& gap, Witness witness) {
  const Admin::Query filter = history_filter(arguments_, gap.from, gap.until + std::chrono::milliseconds(1));
  OlderEvents pages([&](Admin::Query query, bool) {
    query.insert(query.end(), filter.begin(), filter.end());
    Document page = Document::parse(value_of(peer.ask_events(query, /*with_opt_in_events=*/true)).body);
    if (page["node"].is(own_node_)) throw Failure(exit_failed, "it is the same node under another name");
    return page;
  });
  const std::size_t own = events_.of_instances.size();
  const std::size_t own_of_outages = events_.of_outages.size();
  const std::size_t own_of_registry = events_.of_registry.size();
  const auto undo = [&] {
    events_.of_instances.resize(own);
    events_.of_outages.resize(own_of_outages);
    events_.of_registry.resize(own_of_registry);
  };
  const auto is_of_own_node = [&](const Document& event) {
    return event["kind"].is("node") && event["name"].is(own_address_);
  };
  try {
    while (pages.has_more() && events_.bytes() < PackedEvents::bytes_max) {
      const std::vector<Document> page = pages.next();
      for (const Document& event : page)
        if (!is_of_own_node(event) && !event["cause"].is("node_started")) events_.add(event);
      show_progress(page.size());
    }
    // Each further gap would take as many seconds to fail.
    if (pages.is_partial()) throw Failure(exit_failed, "it cannot read its stored events");
  } catch (const Failure&) {
    undo();
    throw;
  }
  const auto kept_since = pages.kept_since();
  if (pages.has_more() || !kept_since) {
    undo();
    return {};
  }
  Gaps covered{gap};
  if (*kept_since > gap.from) covered = without(covered, {Moment::min(), *kept_since});
  for (const Gap& lacking : credible(pages.gaps())) {
    if (lacking.is_isolation()) isolated_witnesses_.insert(url);
    if (!lacking.is_isolation() || witness == Witness::connected) covered = without(covered, lacking);
  }
  const auto keep_covered = [&](auto& events, std::size_t first) {
    const auto is_outside = [&](const auto& event) { return !lies_in(covered, event.from); };
    order_appended(events, first, std::nullopt);
    events.erase(std::remove_if(events.begin() + static_cast<std::ptrdiff_t>(first), events.end(), is_outside),
                 events.end());
  };
  keep_covered(events_.of_instances, own);
  keep_covered(events_.of_outages, own_of_outages);
  keep_covered(events_.of_registry, own_of_registry);
  if (covered.empty()) return covered;
  drop_replaced_events(own, covered);
  drop_replaced_outages(own_of_outages, covered);
  add_returns(peer, own_of_registry);
  if (gap.is_isolation()) correct_isolation(own_of_registry, covered);
  return covered;
}

/// Asks the other node for the ends of the absences that it has told of, in the events after the first `own`. This
/// node never saw them begin, so it may not have recorded their ends either.
void HistoryReader::add_returns(Session& peer, std::size_t own) {
  const auto is_return = [](const std::string& cause) { return is_one_of(cause, {"node_back", "node_joined"}); };
  std::map<std::string, Moment> absent;
  for (std::size_t at = own; at < events_.of_registry.size(); ++at) {
    const RegistryEvent& event = events_.of_registry[at];
    if (is_one_of(event.cause, {"node_left", "node_unreachable"})) absent.emplace(event.subject, event.from);
    if (is_return(event.cause)) absent.erase(event.subject);
  }
  if (absent.empty()) return;
  Moment since = Moment::max();
  for (const auto& one : absent) since = std::min(since, one.second);
  Admin::Query query = history_filter(arguments_, since, coverage_.until);
  query.emplace_back("cause", "node_back,node_joined");
  query.emplace_back("after", "0");
  query.emplace_back("limit", std::to_string(page_events_max));
  const auto response = peer.ask_events(query, /*with_opt_in_events=*/false);
  if (!response) return;
  const Document page = Document::parse(response->body);
  for (const Document& event : page["events"].items()) {
    const auto found = absent.find(event["name"].text());
    if (found == absent.end() || !is_return(event["cause"].text()) || moment_of(event["at"]) < found->second) continue;
    events_.add(event);
    absent.erase(found);
  }
}

/// A node that returns records the last change of each instance, or only that it has left. The other node's events,
/// which follow the first `own`, tell the same in full. A node that is cut off also blames instances for its own
/// silence.
void HistoryReader::drop_replaced_events(std::size_t own, const Gaps& covered) {
  std::vector<InstanceEvent>& events = events_.of_instances;
  const auto key_of = [](const InstanceEvent* event) { return std::pair(event->service, event->id); };
  std::vector<const InstanceEvent*> told;
  told.reserve(events.size() - own);
  for (std::size_t at = events.size(); at > own; --at) told.push_back(&events[at - 1]);
  std::ranges::stable_sort(told, {}, key_of);
  const auto is_replaced = [&](const InstanceEvent& event) {
    const bool may_repeat = event.is_unexplained && event.from >= covered.front().from &&
                            event.from <= covered.back().until + catching_up_max;
    const bool is_inside = lies_in(covered, event.from);
    if (!may_repeat && !is_inside) return false;
    const bool is_verdict = event.cause == Cause::check_failing || (event.cause == Cause::other && !event.is_crash);
    if (is_inside && is_verdict && covered.front().is_isolation()) return true;
    const auto last = std::ranges::lower_bound(told, key_of(&event), {}, key_of);
    return last != told.end() && key_of(*last) == key_of(&event) && (is_inside || (*last)->leaves());
  };
  erase_among_first(events, own, is_replaced);
}

/// Only the other node says which outages have begun in the gap. An own event after it may still end one of them.
void HistoryReader::drop_replaced_outages(std::size_t own, const Gaps& covered) {
  for (OutageEvent& event : std::span(events_.of_outages).first(own)) {
    if (event.began_at && lies_in(covered, *event.began_at))
      event.began_at = event.is_end ? std::nullopt : std::optional(event.from);
  }
  erase_among_first(events_.of_outages, own, [&](const OutageEvent& one) { return lies_in(covered, one.from); });
}

/// This node has recorded that it lost all others. Since one of them went on, it was this node that was lost.
void HistoryReader::correct_isolation(std::size_t own_of_registry, const Gaps& covered) {
  const Moment from = covered.front().from, until = covered.back().until;
  erase_among_first(events_.of_registry, own_of_registry, [&](const RegistryEvent& one) {
    return is_one_of(one.cause, {"node_unreachable", "preservation_began"}) && one.from >= from - losing_peers_max &&
           one.from <= until;
  });
  events_.of_registry.push_back({.from = from, .cause = "node_unreachable", .subject = own_address_});
  if (!session_.isolated() || until < coverage_.of_node.back().until)
    events_.of_registry.push_back({.from = until, .cause = "node_back", .subject = own_address_});
}

}  // namespace

Coverage read_events(Session& session, const Arguments& arguments, PackedEvents& events) {
  return HistoryReader(session, arguments, events).read();
}

}  // namespace muster::cli::history
