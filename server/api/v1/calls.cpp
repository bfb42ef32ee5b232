#include "server/api/v1/calls.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "proto/model/service_name.hpp"
#include "proto/v1/json_writer.hpp"
#include "proto/v1/nearest.hpp"
#include "server/api/calls/call_tally.hpp"
#include "server/api/calls/unknown_names.hpp"
#include "server/api/common/doubt.hpp"
#include "server/api/v1/parameters.hpp"
#include "server/api/v1/single_parameters.hpp"

namespace muster::api::v1 {
namespace {

/// Writes one end of each call: `&peer::Call::caller` or `&peer::Call::callee`.
void write_call_ends(muster::v1::JsonWriter& out, std::string_view key, const std::vector<peer::Call>& calls,
                     std::string peer::Call::* end) {
  out.key(key).open_array();
  for (const peer::Call& call : calls) {
    out.open_object().text_or_null("service", call.*end);
    out.boolean("guess", call.evidence == peer::CallerEvidence::address).text("address", call.address).close_object();
  }
  out.close_array();
}

/// Spares the comparison with names whose length alone makes them too different.
std::string_view probably_meant(std::string_view name, const std::vector<core::ServiceSummary>& services) {
  std::vector<std::string_view> candidates;
  for (const core::ServiceSummary& service : services) {
    const std::size_t size = service.name->size();
    if (std::max(size, name.size()) - std::min(size, name.size()) <= name.size() / 3 + 1)
      candidates.emplace_back(*service.name);
  }
  return muster::v1::nearest(name, candidates);
}

}  // namespace

std::optional<Problem> read_calls_query(const Query& query, CallsQuery& out) {
  static constexpr std::array<std::string_view, 3> names{"service", "direction", "limit"};
  bool only_incoming = false;
  const auto read = [&](const std::string& name, const std::string& value) -> std::optional<Problem> {
    if (name == "limit") return read_row_limit(value, peer::calls_max, out.limit);
    if (name == "direction") return read_either(name, value, "both", "incoming", only_incoming);
    if (name != "service") return unknown_parameter(name, names);
    out.service = model::service_key(model::name_without_slashes(value));
    if (out.service.empty())
      return query_problem(name, "service must not be empty. To get the names that no service has, leave it out.");
    if (out.service.size() > peer::call_name_bytes_max)
      return query_problem(name, "service is longer than " + std::to_string(peer::call_name_bytes_max) + " bytes.");
    return std::nullopt;
  };
  if (auto problem = read_each_once(query, read)) return problem;
  if (only_incoming) out.scope = peer::CallScope::incoming;
  if (out.service.empty()) out.scope = peer::CallScope::unknown_names;
  return std::nullopt;
}

CallsDocument::CallsDocument(CallsQuery query, CollectedCalls collected, const ServiceFilter& readable,
                             Registry& registry, const std::vector<GoneService>& gone)
    : query_(std::move(query)),
      collected_(std::move(collected)),
      restricted_(!readable.shows_all()),
      knows_registry_(may_claim(Claim::none_has_registered, registry)) {
  peer::Calls& calls = collected_.calls;
  for (std::vector<peer::Call>* list : {&calls.incoming, &calls.outgoing}) {
    std::erase_if(*list, [&](const peer::Call& call) {
      return !readable.shows(call.callee) || (!call.caller.empty() && !readable.shows(call.caller));
    });
  }
  if (knows_registry_) find_unknown_names(registry.core(), gone);
  if (has_unknown_names()) services_ = readable.select(registry.services());
  if (query_.service.empty()) calls.incoming.clear();
  if (keep_first_calls(calls.incoming, query_.limit, query_.limit)) calls.truncated = true;
  if (keep_first_calls(calls.outgoing, query_.limit, query_.limit)) calls.truncated = true;
}

/// A service that has lost its instances is a failure, and no mistake of its callers.
void CallsDocument::find_unknown_names(const core::Node& core, const std::vector<GoneService>& gone) {
  peer::Calls& calls = collected_.calls;
  std::map<std::string_view, std::vector<const peer::Call*>> by_callee;
  for (const std::vector<peer::Call>* list : {&calls.incoming, &calls.outgoing})
    for (const peer::Call& call : *list) by_callee[call.callee].push_back(&call);
  for (const GoneService& service : gone) by_callee.erase(service.name);
  for (const auto& [name, of_name] : by_callee) {
    if (!is_unknown_name(name, core)) continue;
    if (unknown_names_.size() == unknown_names_max) {
      calls.truncated = true;
      return;
    }
    UnknownName unknown{std::string(name), {}};
    for (const peer::Call* call : of_name) unknown.calls.push_back(*call);
    if (keep_first_calls(unknown.calls, CallTally::unknown_callers_max, CallTally::unknown_callers_max))
      calls.truncated = calls.truncated || query_.service.empty();
    unknown_names_.push_back(std::move(unknown));
  }
}

std::string CallsDocument::text() const {
  const peer::Calls& calls = collected_.calls;
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object().text_or_null("service", query_.service);
  write_call_ends(out, "called_by", calls.incoming, &peer::Call::caller);
  write_call_ends(out, "calls", calls.outgoing, &peer::Call::callee);
  out.key("unknown_names");
  if (knows_registry_) {
    const auto services = services_ ? core::in_order(*services_) : std::vector<core::ServiceSummary>();
    out.open_array();
    for (const UnknownName& unknown : unknown_names_) {
      out.open_object().text("name", unknown.name).text_or_null("suggestion", probably_meant(unknown.name, services));
      write_call_ends(out, "called_by", unknown.calls, &peer::Call::caller);
      out.close_object();
    }
    out.close_array();
  } else {
    out.null();
  }
  out.boolean("truncated", calls.truncated).boolean("restricted", restricted_);
  out.count("streams_of_all", calls.streams_of_all);
  out.key("unseen").open_array().text("eureka").text("dns").text("fixed_address").close_array();
  out.key("missing_nodes").open_array();
  for (const CollectedCalls::MissingNode& node : collected_.missing_nodes)
    out.open_object().text("node_address", node.address).text("reason", node.reason).close_object();
  out.close_array().close_object();
  return text;
}

}  // namespace muster::api::v1
