#include "server/app/attention/flapping_instances.hpp"

#include <algorithm>
#include <map>
#include <tuple>

#include "proto/model/sorting.hpp"
#include "server/app/events/notes.hpp"

namespace muster::app {

void order_by_urgency(std::vector<FlappingInstance>& instances) {
  model::stable_sort(instances, [](const FlappingInstance& a, const FlappingInstance& b) {
    return std::tie(b.series.failures, a.service, a.series.id) < std::tie(a.series.failures, b.service, b.series.id);
  });
  std::map<std::string, std::size_t> seen;
  std::vector<std::size_t> ranks;  // within the service
  ranks.reserve(instances.size());
  for (const FlappingInstance& one : instances) ranks.push_back(seen[one.service]++);
  const FlappingInstance* first = instances.data();
  model::stable_sort(instances, {},
                     [&](const FlappingInstance& one) { return ranks[static_cast<std::size_t>(&one - first)]; });
}

std::string flapping_text(const FlappingInstance& instance) {
  const FailureSeries& series = instance.series;
  std::string text = instance_label(instance.service, series.id);
  if (!series.version.empty())
    text += " (" + (series.previous_version.empty() ? "version " : series.previous_version + " \u2192 ") +
            series.version + ")";
  return text + (series.crashes == series.failures ? " has crashed " : " has failed ") +
         std::to_string(series.failures) + " times";
}

void write_flapping(v1::JsonWriter& out, const std::vector<FlappingInstance>& instances) {
  constexpr std::size_t written_max = 200;
  out.key("flapping").open_array();
  for (std::size_t at = 0; at < std::min(instances.size(), written_max); ++at) {
    const FailureSeries& series = instances[at].series;
    out.open_object().text("service", instances[at].service).text("id", series.id);
    out.count("failures", series.failures).count("crashes", series.crashes);
    out.time("since", series.since_ms).time("last_failure", series.last_ms);
    out.time("until", series.last_ms + Flapping::quiet_time.count());
    out.text_or_null("version", series.version).text_or_null("previous_version", series.previous_version);
    out.text_or_null("current_version", instances[at].current_version).close_object();
  }
  out.close_array().count("flapping_total", instances.size());
}

}  // namespace muster::app
