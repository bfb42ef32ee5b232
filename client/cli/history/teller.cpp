#include "client/cli/history/teller.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "client/cli/history/event_pages.hpp"
#include "client/cli/history/period.hpp"
#include "client/cli/wording.hpp"
#include "proto/v1/gaps.hpp"

namespace muster::cli::history {
namespace {

using v1::complete_gaps_max;
using Length = std::chrono::milliseconds;

/// The nodes of a new cluster start within this time.
constexpr std::chrono::minutes common_start_max{1};

/// What one node has of the period.
struct Record {
  std::shared_ptr<Session> session = {};
  std::string url = {};
  std::string node = {};  ///< its id
  Moment kept_since = {};
  Gaps gaps = {};                          ///< in which it may have missed something
  std::vector<std::string> complete = {};  ///< the beginnings of the other gaps
  std::pair<Length, Length> lack = {};     ///< the time that it has missed, and the part in which it recorded nothing

  Result<Admin::Response> ask(const std::string& path, Admin::Query query) const {
    return session->admin().request({.path = path, .query = std::move(query), .node = url});
  }
  /// Null if the node does not respond.
  Document read(const std::string& path, Admin::Query query) const {
    const auto response = ask(path, std::move(query));
    return response ? Document::parse(response->body) : Document();
  }
  Document events(Admin::Query query) const { return read("/v1/events", std::move(query)); }
  void count_as_complete(const Gap& gap) {
    complete.push_back(time_text(gap.from));
    std::erase_if(gaps, [&](const Gap& one) { return one.from == gap.from; });
  }
};

class Tellers {
 public:
  Tellers(Session& session, const Arguments& arguments);

  Told ask(const Admin::Query& query);

 private:
  Admin::Query of_period(Admin::Query query, Moment since, std::optional<Moment> until) const;
  void add(Record record, const Document& page);
  void add_other_nodes(bool of_cluster);
  void drop_isolation_among_absent(Record& record) const;
  void measure_lack(Record& record, Moment earliest) const;
  std::optional<std::set<std::string>> changes_in(const Record& record, const Gap& gap) const;
  void drop_quiet_gaps(Record& teller, Told& told) const;
  Told ask(Record teller, Admin::Query query) const;
  Told ask_best(const Admin::Query& query);

  const Arguments& arguments_;
  Moment since_;
  std::optional<Moment> until_;
  std::vector<Record> records_;  ///< that of the node that was asked comes first
  std::string unanswered_;
};

Tellers::Tellers(Session& session, const Arguments& arguments) : arguments_(arguments) {
  const Period period = period_of(arguments);
  if (period.since && is_ahead(*period.since))
    throw Failure(exit_usage, "--since (" + clock_text(*period.since) + ") is in the future");
  until_ = period.until;
  since_ = period.since.value_or(until_.value_or(current_moment()) - std::chrono::hours(24));
  session.prefer_ready_node();
  const Document page = session.read(session.ask_events({{"limit", "1"}}, /*with_opt_in_events=*/false));
  add({.session = {std::shared_ptr<void>(), &session}, .url = session.node()}, page);
}

Admin::Query Tellers::of_period(Admin::Query query, Moment since, std::optional<Moment> until) const {
  query.emplace_back("since", time_text(since));
  if (until) query.emplace_back("until", time_text(*until));
  if (arguments_.has("SERVICE")) query.emplace_back("service", arguments_.text("SERVICE"));
  return query;
}

void Tellers::add(Record record, const Document& page) {
  record.node = page["node"].text();
  if (std::ranges::contains(records_, record.node, &Record::node)) return;  // under another name
  record.kept_since = std::max(since_, moment_of(page["kept_since"]).value_or(since_));
  add_gaps(page, record.gaps);
  std::erase_if(record.gaps, [&](const Gap& gap) { return gap.until <= since_ || (until_ && gap.from >= *until_); });
  records_.push_back(std::move(record));
}

/// The addresses that a cluster names may be out of reach from here, so they are tried only if something is missing.
void Tellers::add_other_nodes(bool of_cluster) {
  const Record first = records_.front();
  std::vector<std::string> urls = arguments_.settings().nodes;
  std::erase(urls, first.url);
  const std::size_t named = urls.size();
  for (const Document& node : (of_cluster ? first.read("/v1/peers", {}) : Document())["nodes"].items()) {
    const std::string url = node.text();
    const bool exposes_token = first.url.starts_with("https:") && !url.starts_with("https:");
    if (!exposes_token && !std::ranges::contains(urls, url)) urls.push_back(url);
  }
  for (std::size_t at = 0; at < urls.size(); ++at) {
    Settings settings = settings_for_commands(arguments_);
    settings.nodes = {urls[at]};
    settings.log = [](std::string_view) {};
    Record other{.session = std::make_shared<Session>(arguments_, std::move(settings)), .url = urls[at]};
    other.session->admin().use_only_configured_nodes();
    if (const Document page = other.events({{"limit", "1"}})) {
      add(std::move(other), page);
    } else if (at < named) {
      unanswered_ = urls[at];
    }
  }
}

/// A node has missed nothing while all others were stopped, ended or paused. It misses them a little earlier and
/// longer than they are away, and these margins are no gaps either.
void Tellers::drop_isolation_among_absent(Record& record) const {
  if (records_.size() < 2 || std::ranges::none_of(record.gaps, &Gap::is_isolation)) return;
  const Document cluster = record.read("/v1/peers", {});
  const auto members = std::ranges::count_if(cluster["peers"].items(), [](const auto& one) { return !one["former"]; });
  if (!cluster || std::ssize(records_) <= std::max<std::int64_t>(cluster["expected"].number(), members)) return;
  Gaps all_absent{{Moment::min(), Moment::max()}};
  for (const Record& other : records_) {
    Gaps absences = other.gaps;
    std::erase_if(absences, [](const Gap& gap) { return !gap.is_absence(); });
    if (&other != &record) all_absent = overlaps_of(all_absent, absences);
  }
  for (const Gap& gap : Gaps(record.gaps)) {
    const Gaps harmless = overlaps_of({gap}, all_absent);
    if (gap.is_isolation() && !harmless.empty() && record.complete.size() < complete_gaps_max &&
        std::ranges::none_of(without({gap}, harmless), is_notable))
      record.count_as_complete(gap);
  }
}

/// `earliest` is how far back any of the nodes reaches.
void Tellers::measure_lack(Record& record, Moment earliest) const {
  const Length later = std::min(record.kept_since, until_.value_or(Moment::max())) - earliest;
  const auto has_joined_late = [&] {
    return !record.events(of_period({{"limit", "1"}}, since_, record.kept_since))["events"].items().empty();
  };
  record.lack = {};
  if (later > Length::zero() && (later > common_start_max || has_joined_late())) record.lack = {later, later};
  for (const Gap& gap : overlaps_of(record.gaps, {{since_, until_.value_or(Moment::max())}})) {
    record.lack.first += gap.until - gap.from;
    if (!gap.is_isolation()) record.lack.second += gap.until - gap.from;
  }
}

/// None if they are more than a page, or cannot be read.
std::optional<std::set<std::string>> Tellers::changes_in(const Record& record, const Gap& gap) const {
  const Admin::Query query{{"limit", std::to_string(page_events_max)}, {"absent", "true"}};
  const Document page = record.events(of_period(query, gap.from, gap.until + Length(1)));
  if (!page || page["partial"] || page["previous"]) return std::nullopt;
  std::set<std::string> out;
  for (const Document& one : page["events"].items()) {
    if (!one["cause"].text().starts_with("node_"))
      out.insert(Document(std::vector{one["at"], one["service"], one["id"], one["new_status"]}).json());
  }
  return out;
}

/// A node that returns learns the last change of each instance. If there was no other, it has missed nothing.
void Tellers::drop_quiet_gaps(Record& teller, Told& told) const {
  Gaps longest = teller.gaps;
  std::ranges::stable_sort(longest, {}, [](const Gap& gap) { return gap.from - gap.until; });
  longest.resize(std::min(longest.size(), complete_gaps_max - teller.complete.size()));
  for (const Gap& gap : longest) {
    const auto witness = std::ranges::find_if(records_, [&](const Record& one) {
      return one.node != teller.node && one.kept_since <= std::max(gap.from, since_) &&
             overlaps_of(one.gaps, {gap}).empty();
    });
    if (witness == records_.end()) continue;
    const auto all = gap.is_absence() ? changes_in(*witness, gap) : std::nullopt;
    const auto own = all ? changes_in(teller, gap) : std::nullopt;
    if (own && std::ranges::includes(*own, *all)) {
      teller.count_as_complete(gap);
      told.filled.push_back({gap, witness->url});
    } else if (!told.known_elsewhere && is_notable(gap)) {
      told.known_elsewhere = gap;
    }
  }
}

Told Tellers::ask(Record teller, Admin::Query query) const {
  Told told{.unanswered = unanswered_};
  const Record& first = records_.front();
  Gaps lacking = overlaps_of(first.gaps, {{since_, until_.value_or(Moment::max())}});
  if (teller.kept_since < first.kept_since) lacking.insert(lacking.begin(), {since_, first.kept_since, "not_kept"});
  for (const Gap& gap : without(without(lacking, teller.gaps), {{Moment::min(), teller.kept_since}}))
    told.filled.push_back({gap, teller.url});
  drop_quiet_gaps(teller, told);
  if (!teller.complete.empty()) query.emplace_back("complete", joined(teller.complete, ","));
  const auto response = teller.ask("/v1/history", of_period(std::move(query), since_, until_));
  if (!response && response.error().status == 404)
    throw Failure(exit_failed, teller.url + " runs a release before 0.8.0; ask another node, or use its own CLI");
  told.history = teller.session->read(response);
  told.source = teller.session->source();
  return told;
}

Told Tellers::ask_best(const Admin::Query& query) {
  const Moment earliest = std::ranges::min_element(records_, {}, &Record::kept_since)->kept_since;
  std::vector<const Record*> best_first;
  for (Record& record : records_) {
    drop_isolation_among_absent(record);
    measure_lack(record, earliest);
    best_first.push_back(&record);
  }
  std::ranges::stable_sort(best_first, {}, &Record::lack);
  std::optional<Told> unreadable;
  for (const Record* teller : best_first) {
    try {
      Told told = ask(*teller, query);
      if (!told.history["shortfall"].is("unreadable")) return told;
      if (!unreadable) unreadable = std::move(told);
    } catch (const Failure&) {
      if (teller == best_first.back() && !unreadable) throw;
    }
  }
  return unreadable ? std::move(*unreadable) : Told();
}

Told Tellers::ask(const Admin::Query& query) {
  const bool has_gaps = !records_.front().gaps.empty();
  if (has_gaps || arguments_.settings().nodes.size() > 1) add_other_nodes(has_gaps);
  Told told = ask_best(query);
  if (has_gaps || !told.history["shortfall"].is("unreadable")) return told;
  const std::size_t known = records_.size();
  add_other_nodes(/*of_cluster=*/true);
  return records_.size() > known ? ask_best(query) : told;
}

}  // namespace

Told ask_for_history(Session& session, const Arguments& arguments, const Admin::Query& query) {
  return Tellers(session, arguments).ask(query);
}

}  // namespace muster::cli::history
