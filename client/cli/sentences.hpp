#pragma once

#include <string>
#include <vector>

#include "client/cli/document.hpp"

// Describes instances and events of the API.
namespace muster::cli {

/// `orders o1`.
std::string name_of(const Document& instance);
/// `10.0.0.7:8080`.
std::string endpoint_of(const Document& instance);
/// Through which it registered: `Eureka`, `Nacos`, `Consul` or `native`.
std::string api_of(const Document& instance);
/// `drained by alice (owner: hosts): kernel update; ends in 30m`.
std::string override_text(const Document& status_override, const Document& since = {});
/// Whether the nodes have seen the process of this row of /v1/instances end.
bool has_crashed(const Document& instance);
/// Why a row of /v1/instances is not plainly UP, with since when and who decided.
std::string reason_of(const Document& instance);
/// The last of these events in which an instance left, or null. The oldest event must come first.
Document last_departure(const std::vector<Document>& events);
/// Why and when that instance left, and what had happened to it before.
std::string departure_text(const std::vector<Document>& events);
/// Whether the event says that the nodes have seen the process of an instance end.
bool is_crash(const Document& event);
/// Whether an outage or a failover of a service begins or ends with it.
bool is_outage_event(const Document& event);
/// What has happened, in the words of the console: `crashed`, `deregistered`.
std::string event_words(const Document& event);
/// What this page of /v1/events lacks, with its oldest event first. Empty if that is nothing, or only a quick restart.
std::string gaps_text(const Document& page);
/// What an event tells beyond its cause and its instance.
std::string details_of(const Document& event);

/// Returns `by alice`, or `via 10.0.0.5` for what a Java server has passed on. Empty if the author is.
std::string by_text(const Document& event_or_override);

}  // namespace muster::cli
