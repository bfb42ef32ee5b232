#include "server/api/nacos/parameters.hpp"

#include <algorithm>
#include <limits>

#include "proto/model/ascii.hpp"
#include "proto/model/number.hpp"
#include "proto/nacos/read.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/uri.hpp"

namespace muster::api::nacos {
namespace {

/// Clients send fewer than twenty.
constexpr std::size_t form_parameters_max = 100;

std::string decoded_or_literal(std::string_view text) {
  auto decoded = percent_decode(text, /*plus_is_space=*/true);
  return decoded ? std::move(*decoded) : std::string(text);
}

}  // namespace

Parameters::Parameters(std::string_view query, std::string_view form, bool one_is_true) : one_is_true_(one_is_true) {
  add(query);
  add(form);
}

void Parameters::add(std::string_view encoded) {
  while (!encoded.empty()) {
    const std::string_view pair = split_off(encoded, '&');
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string decoded = decoded_or_literal(pair.substr(equals + 1));
    const std::string_view value = trimmed(decoded, " \t\r\n");
    if (value.empty()) continue;
    if (all_.size() == form_parameters_max)
      return refuse("a request may have at most " + std::to_string(form_parameters_max) + " parameters");
    all_.emplace_back(pair.substr(0, equals), value);
  }
}

void Parameters::refuse(std::string message, wire::Detail detail) {
  if (!failure_) failure_ = wire::Failure{wire::Code::invalid, std::move(message), detail};
}

std::string_view Parameters::text(std::string_view name) const {
  const auto found = std::ranges::find_if(all_, [name](const auto& each) { return each.first == name; });
  return found == all_.end() ? std::string_view() : found->second;
}

void Parameters::require(std::string_view name) {
  if (text(name).empty()) refuse(std::string(name) + " is missing", wire::Detail::missing_parameter);
}

std::optional<bool> Parameters::boolean(std::string_view name) {
  const std::string_view value = text(name);
  if (value.empty()) return std::nullopt;
  const auto is = [value](std::string_view word) { return model::equal_ignoring_case(value, word); };
  if (is("true") || is("yes") || is("on") || is("y") || is("t") || (one_is_true_ && is("1"))) return true;
  if (is("false") || is("no") || is("off") || is("n") || is("f") || is("0")) return false;
  refuse(std::string(name) + " must be true or false");
  return std::nullopt;
}

std::uint64_t Parameters::number(std::string_view name, std::uint64_t max, std::uint64_t otherwise) {
  const std::string_view value = text(name);
  if (value.empty()) return otherwise;
  if (const auto out = model::parse_number<std::uint64_t>(value); out && *out <= max) return *out;
  refuse(std::string(name) + " must be a whole number from 0 to " + std::to_string(max));
  return otherwise;
}

wire::Names Parameters::names(std::string_view namespace_id, std::string_view group, std::string_view service) {
  wire::Names out;
  if (const std::size_t at = service.find(wire::separator); at != std::string_view::npos) {
    if (at > 0) group = service.substr(0, at);
    service.remove_prefix(at + wire::separator.size());
  }
  if (!namespace_id.empty()) out.namespace_id = namespace_id;
  if (!group.empty()) out.group = group;
  out.service = service;
  return out;
}

wire::Page Parameters::page(std::uint64_t usual_size) {
  constexpr std::uint64_t max = std::numeric_limits<std::uint32_t>::max();
  return {number("pageNo", max, 1), number("pageSize", max, usual_size)};
}

std::uint16_t Parameters::port(std::string_view name) {
  return static_cast<std::uint16_t>(number(name, std::numeric_limits<std::uint16_t>::max(), 0));
}

wire::Host Parameters::address_and_cluster() {
  require("ip");
  require("port");
  wire::Host out;
  out.ip = text("ip");
  out.port = port("port");
  out.cluster = text(text("clusterName").empty() ? "cluster" : "clusterName");
  out.ephemeral = boolean("ephemeral", true);
  return out;
}

std::optional<double> Parameters::weight() {
  const std::string_view given = text("weight");
  const auto out = wire::parse_number(given);
  if (!out && !given.empty()) refuse("weight must be a number");
  if (out && (*out < 0 || *out > wire::weight_max)) refuse("weight must be from 0 to 10000", wire::Detail::weight);
  return out;
}

std::optional<bool> Parameters::enabled() {
  if (text("enabled").empty() && text("enable").empty()) return std::nullopt;
  return boolean("enabled", boolean("enable", true));
}

/// A JSON object, or `a=1,b=2`.
model::Metadata Parameters::metadata(int depth_max) {
  std::string_view given = text("metadata");
  model::Metadata out;
  if (given.starts_with('{')) {
    auto read = wire::read_metadata(given, depth_max);
    if (auto* entries = std::get_if<model::Metadata>(&read)) return std::move(*entries);
    refuse(std::get<wire::Failure>(read).message);
  } else if (given != "null") {
    while (!given.empty() && !failure_) {
      std::string_view entry = split_off(given, ',');
      if (entry.find('=') == std::string_view::npos) refuse("metadata must be a JSON object, or have the form a=1,b=2");
      const std::string_view key = split_off(entry, '=');
      out.emplace_back(key, entry);
    }
  }
  return out;
}

wire::Host Parameters::host(int depth_max) {
  wire::Host out = address_and_cluster();
  out.healthy = boolean("healthy", true);
  out.enabled = enabled().value_or(true);
  out.weight = weight().value_or(1);
  out.metadata = metadata(depth_max);
  return out;
}

}  // namespace muster::api::nacos
