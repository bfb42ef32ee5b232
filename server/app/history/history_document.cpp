#include "server/app/history/history_document.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "proto/v1/json_writer.hpp"
#include "server/app/events/events_document.hpp"
#include "server/app/history/summary.hpp"

namespace muster::app::history {
namespace {

core::WallMs wall_ms_of(Moment moment) {
  return moment.time_since_epoch().count();
}

void write_downtime(v1::JsonWriter& out, const Episode& episode) {
  const Downtime& downtime = *episode.downtime;
  out.text_or_null("served_by", served_by(downtime));
  if (episode.kind == "failback") return;
  const auto seconds = [](Downtime::Length length) { return std::chrono::round<std::chrono::seconds>(length).count(); };
  out.number("times", downtime.times()).number("seconds", seconds(downtime.length()));
  out.number("reserve_seconds", seconds(downtime.on_reserve + downtime.beside_own));
  out.text_or_null("cause", downtime.causes.empty() ? "" : to_string(downtime.causes.back()));
  out.boolean("open", episode.is_open).boolean("failure", downtime.outages > 0 && downtime.is_failure());
}

void write_lines(v1::JsonWriter& out, const std::vector<Episode>& lines, const PackedEvents& events) {
  constexpr std::array<std::string_view, 4> abouts{"service", "host", "registry", "several"};
  const Texts& texts = events.texts;
  out.open_array();
  for (const Episode& one : lines) {
    out.open_object().time("from", wall_ms_of(one.from)).time("until", wall_ms_of(one.until));
    out.text("kind", one.kind).text("subject", one.subject).text("text", one.text);
    out.boolean("problem", one.is_problem).boolean("in_gap", one.is_in_gap);
    out.text_or_null("version", texts.view(one.version));
    out.text_or_null("previous_version", one.version == Text::none ? "" : texts.view(one.previous_version));
    out.text("about", abouts.at(static_cast<std::size_t>(one.about)));
    if (one.about == Episode::About::service) out.text("service", events.name_of(one.service));
    if (one.about == Episode::About::host) out.text("host", one.host == Text::none ? one.subject : texts[one.host]);
    if (one.is_broken) out.boolean("broken", true);
    if (one.downtime) write_downtime(out, one);
    out.close_object();
  }
  out.close_array();
}

void write_coverage(v1::JsonWriter& out, const Coverage& coverage) {
  constexpr std::array<std::string_view, 4> shortfalls{"", "not_kept", "unreadable", "too_many"};
  out.time("since", wall_ms_of(coverage.since)).time_or_null("until", wall_ms_of(coverage.until.value_or(Moment())));
  out.text_or_null("shortfall", shortfalls.at(static_cast<std::size_t>(coverage.shortfall)));
  out.boolean("joined_late", coverage.has_joined_late).key("gaps").open_array();
  for (const Gap& gap : coverage.gaps) {
    out.open_object().time("from", wall_ms_of(gap.from)).time("until", wall_ms_of(gap.until));
    out.text("reason", to_string(gap.reason)).boolean("notable", gap.is_notable()).close_object();
  }
  out.close_array();
}

}  // namespace

std::string history_document(PackedEvents& events, const Coverage& coverage, const api::v1::HistoryQuery& query) {
  const std::size_t event_count = events.of_instances.size() + events.of_outages.size() + events.of_registry.size();
  Episodes episodes = episodes_of(events, coverage);
  if (query.only_problems) std::erase_if(episodes.list, [](const Episode& one) { return !one.is_problem; });
  std::vector<Episode> summary = summary_of(episodes.list, events.texts);
  std::string text;
  v1::JsonWriter out(text);
  out.open_object().key("totals").open_object().count("events", event_count).count("episodes", episodes.list.size());
  out.count("summary", summary.size()).number("problems", std::ranges::count(summary, true, &Episode::is_problem));
  out.number("left_out", episodes.left_out).close_object();
  write_lines(out.key("summary"), most_notable(std::move(summary), query.summary_limit), events);
  write_lines(out.key("episodes"), most_notable(std::move(episodes.list), query.episode_limit), events);
  write_coverage(out, coverage);
  using enum Coverage::Shortfall;
  out.boolean("partial", coverage.shortfall == unreadable || coverage.shortfall == too_many || episodes.left_out > 0);
  out.boolean("reserves_left_out", events.has_left_reserves_out).close_object();
  return text;
}

}  // namespace muster::app::history
