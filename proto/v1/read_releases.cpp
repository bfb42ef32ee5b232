#include "proto/v1/read_releases.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <format>
#include <ranges>

#include "proto/model/service_name.hpp"
#include "proto/v1/parse.hpp"

namespace muster::v1 {
namespace {

constexpr std::string_view shares_example = R"(send {"shares": {"2.0": 5}})";

bool read_share(Element value, const std::string& field, model::Share& out, Faults& faults) {
  constexpr double hundredths_in_percent = 100, rounding_max = 1e-6;
  double percent = -1;
  const double hundredths = value.get(percent) == simdjson::SUCCESS ? percent * hundredths_in_percent : -1;
  if (hundredths < 0 || hundredths > model::whole_share || std::abs(hundredths - std::round(hundredths)) > rounding_max)
    return faults.wrong(field, "a percentage from 0 to 100, with at most two decimals", value);
  out = static_cast<model::Share>(std::lround(hundredths));
  return true;
}

bool read_shares(Element value, model::Split& out, Faults& faults) {
  simdjson::dom::object members;
  if (value.get(members) != simdjson::SUCCESS) return faults.wrong("shares", "an object of percentages", value);
  if (members.size() > model::split_versions_max)
    return faults.add("shares", std::format("names more than {} versions", model::split_versions_max));
  for (const auto [version, percent] : members) {
    if (const auto error = model::check_stored_name("", version, model::split_version_bytes_max))
      return faults.add("shares", "has a version that " + error->message);
    const std::string field = "shares." + std::string(version);
    model::Share share = 0;
    if (!read_share(percent, field, share, faults)) return false;
    if (share > out.share_of_others()) return faults.add("shares", "add up to more than 100 percent");
    if (!out.shares.emplace(version, share).second) return faults.add(field, "is given twice; give it once");
  }
  return true;
}

/// None if the member is missing or null.
std::optional<Element> member_of(Element object, std::string_view name) {
  Element out;
  return object[name].get(out) == simdjson::SUCCESS && !out.is_null() ? std::optional(out) : std::nullopt;
}

/// Calls `read` for each item of an array that may be missing.
template <class Item, class ReadItem>
bool read_items(Element object, const std::string& name, std::size_t count_max, std::vector<Item>& out, Faults& faults,
                ReadItem read) {
  const std::optional<Element> list = member_of(object, name);
  simdjson::dom::array items;
  if (!list) return true;
  if (list->get(items) != simdjson::SUCCESS) return faults.wrong(name, "an array", *list);
  if (items.size() > count_max) return faults.add(name, std::format("has more than {} items", count_max), true);
  for (const Element item : items)
    if (!read(item, out.emplace_back(), faults)) return false;
  return true;
}

bool read_needed_text(Element object, const std::string& name, std::string& out, Faults& faults) {
  const std::optional<Element> value = member_of(object, name);
  return value ? read_text(*value, name, out, faults) : faults.add(name, "is missing");
}

bool read_version_calls(Element item, model::VersionCalls& out, Faults& faults) {
  const auto read_count = [&](std::string_view name, std::uint64_t max, std::uint64_t& count) {
    const std::optional<Element> value = member_of(item, name);
    return !value || read_integer(*value, name, 0, max, count, faults);
  };
  const std::optional<Element> version = member_of(item, "version");
  return (!version || read_text(*version, "version", out.version, faults)) &&
         read_count("calls", model::report_count_max, out.counts.calls) &&
         read_count("failures", out.counts.calls, out.counts.failures);
}

bool read_service_report(Element item, model::ServiceReport& out, Faults& faults) {
  const auto read_id = [](Element id, std::string& text, Faults& of_id) {
    return read_text(id, "ejected", text, of_id);
  };
  if (!read_needed_text(item, "service", out.service, faults)) return false;
  out.service = model::service_key(out.service);
  return read_items(item, "ejected", model::report_ejected_max, out.ejected, faults, read_id) &&
         read_items(item, "calls", model::split_versions_max + 1, out.calls, faults, read_version_calls);
}

}  // namespace

Read<SplitRequest> read_split(std::string_view body, int depth_max) {
  static constexpr std::array<std::string_view, 3> names{"shares", "guard", "force"};
  Document document;
  if (auto error = document.parse(body, depth_max)) return *error;
  Faults faults;
  SplitRequest out;
  read_object(document.root(), "", names, faults, [&](std::size_t index, Element value) {
    if (value.is_null()) return true;
    if (index == 0) return read_shares(value, out.split, faults);
    return read_boolean(value, names.at(index), index == 1 ? out.split.is_guarded : out.is_forced, faults);
  });
  if (out.split.shares.empty()) faults.add("shares", "must name a version; " + std::string(shares_example));
  if (out.split.is_guarded && (out.split.share_of_others() == model::whole_share ||
                               std::ranges::contains(out.split.shares | std::views::values, model::whole_share)))
    faults.add("guard", "needs two versions with calls to compare; give the new one a share between 0 and 100");
  if (!faults.none()) return faults.take();
  return out;
}

Read<model::CallerReport> read_caller_report(std::string_view body, int depth_max) {
  Document document;
  if (auto error = document.parse(body, depth_max)) return *error;
  Faults faults;
  model::CallerReport out;
  if (!read_needed_text(document.root(), "caller", out.caller, faults)) return faults.take();
  if (auto error = model::check_stored_name("caller", out.caller, model::report_caller_bytes_max)) return *error;
  if (!read_items(document.root(), "services", model::report_services_max, out.services, faults, read_service_report))
    return faults.take();
  return out;
}

}  // namespace muster::v1
