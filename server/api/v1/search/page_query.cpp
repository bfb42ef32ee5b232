#include "server/api/v1/search/page_query.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include <sstream>
#include <utility>

#include "proto/model/ascii.hpp"
#include "proto/model/hex.hpp"
#include "proto/model/service_name.hpp"
#include "server/api/v1/search/service_rows.hpp"
#include "server/api/v1/search/text_index.hpp"
#include "server/api/v1/search/value_index.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::size_t page_rows_max = 1000;
constexpr std::size_t search_bytes_max = 200;
constexpr std::size_t search_words_max = 8;
constexpr std::size_t exact_values_max = 100;
constexpr std::array<std::string_view, 4> page_parameters{"limit", "after", "q", "health"};

bool is_page_parameter(std::string_view name) {
  return std::find(page_parameters.begin(), page_parameters.end(), name) != page_parameters.end();
}

std::optional<Problem> read_words(std::string_view value, std::vector<std::string>& out) {
  std::istringstream words(folded(value));
  for (std::string word; words >> word;) out.push_back(word);
  if (value.size() <= search_bytes_max && out.size() <= search_words_max) return std::nullopt;
  return query_problem("q", "q can have " + std::to_string(search_words_max) + " words and " +
                                std::to_string(search_bytes_max) + " bytes. Search for a part of the text.");
}

std::optional<Problem> read_cursor(std::string_view value, PageOrder order, PageCursor& out) {
  value = without_blanks(value);
  if (value.empty()) return std::nullopt;
  bool good = value.size() >= 2 && value.size() % 2 == 0 && value[0] == static_cast<char>(order) && value[1] >= '0' &&
              value[1] <= '9';
  std::string names;
  for (std::size_t at = 2; good && at < value.size(); at += 2) {
    unsigned char byte = 0;
    const char* const end = value.data() + at + 2;
    good = std::from_chars(value.data() + at, end, byte, 16).ptr == end;
    names.push_back(static_cast<char>(byte));
  }
  const std::size_t separator = names.find('\0');
  if (!good || separator == std::string::npos)
    return query_problem("after", "after must be `next` of an earlier page of this path, with the same order.");
  out = {static_cast<std::size_t>(value[1] - '0'), names.substr(0, separator), names.substr(separator + 1)};
  return std::nullopt;
}

std::optional<Problem> read_order(std::string_view value, PageOrder& out) {
  static constexpr std::array<std::pair<std::string_view, PageOrder>, 3> orders{
      {{"name", PageOrder::name}, {"health", PageOrder::health}, {"match", PageOrder::match}}};
  for (const auto& [name, order] : orders) {
    if (!model::equal_ignoring_case(without_blanks(value), name)) continue;
    out = order;
    return std::nullopt;
  }
  return query_problem("order", "order must be name, health or match.");
}

/// Reads the parameters that all pages have, and leaves out the others. `out.order` must be set.
std::optional<Problem> read_page(const Query& query, PageQuery& out) {
  const bool of_services = out.order == PageOrder::services || out.order == PageOrder::service_states;
  std::span<const std::string_view> healths = instance_healths;
  if (of_services) healths = service_healths;
  Query single;  // the lists of a page can be repeated, as `status` of a service can
  for (const auto& [name, value] : query) {
    if (name != "health" && name != "status" && name != "lease" && name != "state") single.emplace_back(name, value);
    if (auto problem = name == "health" ? read_choices(name, value, healths, out.health) : std::nullopt) return problem;
  }
  return read_each_once(single, [&](const std::string& name, const std::string& value) -> std::optional<Problem> {
    if (name == "limit") return read_row_limit(value, page_rows_max, out.limit, of_services ? 1 : 0);
    if (name == "after") return read_cursor(value, out.order, out.after);
    if (name == "details") return read_either(name, value, "false", "true", out.details);
    if (name == "q") return read_words(value, out.words);
    return std::nullopt;
  });
}

/// Returns false if the parameter is not one of those that name an exact value.
bool read_exact(const std::string& name, const std::string& value, InstanceQuery& out) {
  constexpr std::string_view prefix = "meta.";
  const bool is_metadata = name.starts_with(prefix) && name.size() > prefix.size();
  if (name == "service")
    out.services.push_back(model::service_key(model::name_without_slashes(value)));
  else if (name == "id")
    out.ids.push_back(value);
  else if (name == "host")
    out.hosts.push_back(host_key(value));
  else if (name == "renews_at")
    out.gateways.push_back(host_key(value));
  else if (name == "zone")
    out.filter.zones.push_back(value);
  else if (is_metadata)
    out.filter.metadata.emplace_back(name.substr(prefix.size()), value);
  else
    return false;
  if (out.warning.empty())
    out.warning = is_metadata ? comma_warning("a metadata filter", value, "Request each value on its own.")
                              : comma_warning(name, value, "Repeat the parameter for each value.");
  return true;
}

std::optional<Problem> read_state(const std::string& name, const std::string& value, InstanceQuery& out) {
  static constexpr std::array<std::string_view, 3> lease_states{"ok", "late", "preserved"};
  static constexpr std::array<std::string_view, 20> names{
      "q",      "service", "id",        "address", "host",        "zone",          "meta.KEY",
      "status", "lease",   "health",    "drained", "unreachable", "overridden",    "order",
      "limit",  "after",   "renews_at", "reserve", "idle",        "not_responding"};
  if (name == "status") return read_statuses(value, out.filter);
  if (name == "lease") return read_choices(name, value, lease_states, out.lease);
  if (name == "drained") return read_either(name, value, "false", "true", out.drained.emplace());
  if (name == "unreachable") return read_either(name, value, "false", "true", out.unreachable.emplace());
  if (name == "overridden") return read_either(name, value, "false", "true", out.overridden.emplace());
  if (name == "reserve") return read_either(name, value, "false", "true", out.reserve.emplace());
  if (name == "idle") return read_either(name, value, "false", "true", out.idle.emplace());
  if (name == "not_responding") return read_either(name, value, "false", "true", out.not_responding.emplace());
  if (name == "order") return read_order(value, out.order);
  return unknown_parameter(name, names);
}

}  // namespace

std::string cursor_text(PageOrder order, std::size_t rank, std::string_view service, std::string_view id) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text{static_cast<char>(order), digits[rank]};
  const std::string names = std::string(service).append(1, '\0').append(id);
  for (const char c : names) model::append_hex(text, static_cast<unsigned char>(c), 2);
  return text;
}

bool asks_for_page(const Query& query) {
  return std::any_of(query.begin(), query.end(), [](const auto& each) {
    return is_page_parameter(each.first) || each.first == "details" || each.first == "state";
  });
}

std::optional<Problem> read_services_query(const Query& query, PageQuery& out) {
  static constexpr std::array<std::string_view, 6> names{"limit", "after", "q", "health", "details", "state"};
  for (const auto& [name, value] : query) {
    if (name == "wait_ms") return query_problem(name, "A page cannot wait. Poll it with If-None-Match instead.");
    if (std::ranges::count(names, name) == 0) return unknown_parameter(name, names);
    if (name != "state") continue;
    out.order = PageOrder::service_states;
    if (auto problem = read_choices(name, value, service_states, out.states)) return problem;
  }
  auto problem = read_page(query, out);
  for (std::string& word : out.words) word = model::name_without_slashes(word);
  return problem;
}

std::optional<Problem> read_hosts_query(const Query& query, PageQuery& out) {
  out.order = PageOrder::hosts;
  for (const auto& [name, value] : query)
    if (!is_page_parameter(name)) return unknown_parameter(name, page_parameters);
  return read_page(query, out);
}

std::optional<Problem> read_instance_query(const Query& query, InstanceQuery& out) {
  out.order = PageOrder::name;
  std::size_t exact_values = 0;
  Query others;  // exact values can be repeated
  for (const auto& [name, value] : query) {
    if (name == "address") {
      if (auto problem = read_network(value, out.networks.emplace_back())) return problem;
    } else if (!read_exact(name, value, out)) {
      others.emplace_back(name, value);
      if (auto problem = is_page_parameter(name) ? std::nullopt : read_state(name, value, out)) return problem;
      continue;
    }
    if (++exact_values > exact_values_max)
      return query_problem(name.starts_with("meta.") ? "meta.KEY" : name,
                           "A search can name " + std::to_string(exact_values_max) +
                               " services, ids, addresses, hosts, zones and metadata entries in all.");
  }
  return read_page(others, out);
}

}  // namespace muster::api::v1
