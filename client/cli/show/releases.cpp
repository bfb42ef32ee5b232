#include "client/cli/show/releases.hpp"

#include <algorithm>
#include <set>

#include "client/cli/service_names.hpp"
#include "client/cli/service_rows.hpp"
#include "client/cli/split/words.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t shown_splits_max = 5;

bool seems_well(const Document& service) {
  return is_one_of(state_of_service(service), {"ok", "reduced"});
}

}  // namespace

Document try_to_read_alerts(Session& session) {
  const auto response = session.admin().request({.path = "/v1/alerts"});
  return response ? Document::parse(response->body) : Document();
}

std::vector<Document> items_about(const Document& list, const std::string& service) {
  std::vector<Document> out = list.items();
  std::erase_if(out, [&](const Document& one) { return !is_same_service(one["service"].text(), service); });
  return out;
}

std::string avoided_text(const std::vector<Document>& avoided) {
  if (avoided.empty()) return "";
  const std::string more = " Callers avoid " + counted(std::ssize(avoided) - 1, "more instance") + ".";
  return avoided.front()["text"].text() + (avoided.size() > 1 ? more : "");
}

Document with_avoided(const Document& service, const Document& avoided) {
  const std::vector<Document> own = items_about(avoided, service["name"].text());
  if (own.empty()) return service;
  const Document row = service.with("avoided", own);
  return seems_well(row) ? row.with("health", "degraded").with("state", "degraded") : row;
}

Document with_avoided_services(Session& session, const Document& summary, const Document& avoided) {
  std::set<std::string> names;
  for (const Document& one : avoided.items()) names.insert(one["service"].text());
  if (names.empty()) return summary;
  Document counts = summary["service_states"] ? summary["service_states"] : summary["health"];
  const auto add = [&](const std::string& state, std::int64_t number) {
    counts = counts.with(state, Document::whole(counts[state].number() + number));
  };
  for (const Document& service : read_service_rows(session, {names.begin(), names.end()})) {
    if (!seems_well(service)) continue;
    add(state_of_service(service), -1);
    add("degraded", 1);
  }
  return summary.with("service_states", counts);
}

std::vector<Trouble> splits_in(const Document& status) {
  std::vector<Document> splits = status["splits"].items();
  std::ranges::stable_partition(splits, [](const Document& split) { return !split["notes"].items().empty(); });
  std::vector<Trouble> out;
  for (const Document& split : splits) {
    if (out.size() == shown_splits_max) {
      out.push_back(
          {counted(std::ssize(splits) - std::ssize(out), "more split") + ": see `muster split`.", "", "note"});
      break;
    }
    std::string text = shown_service(split["service"].text()) + " is split: " + shares_text(split) + "; " +
                       origin_of_split(split) + ".";
    for (const Document& sentence : split["notes"].items()) text.append(" ").append(sentence.text());
    out.push_back({text, "", "note"});
  }
  return out;
}

}  // namespace muster::cli
