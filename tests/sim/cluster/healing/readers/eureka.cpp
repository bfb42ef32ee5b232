#include "tests/sim/cluster/healing/readers/eureka.hpp"

#include <algorithm>
#include <cctype>
#include <stdexcept>

namespace muster::sim::healing {
namespace {

std::string service_of(const JsonValue& application) {
  std::string name = application["name"].text();
  for (char& letter : name) letter = static_cast<char>(std::tolower(letter));
  return name;
}

void put_eureka(Listing& listing, const std::string& service, const JsonValue& instance) {
  listing[service + '/' + instance["instanceId"].text()] = {
      {service, instance["ipAddr"].text() + ':' + instance["port"]["$"].text(),
       instance["metadata"]["weight"].number(usual_weight)},
      instance["status"].text()};
}

void put_application(Listing& listing, const JsonValue& application) {
  for (const JsonValue* instance : application["instance"].items())
    put_eureka(listing, service_of(application), *instance);
}

}  // namespace

EurekaReader::EurekaReader(Site& site, const std::string& address, bool returns_cookies, Proxy* proxy)
    : Reader(site, address, returns_cookies ? "Eureka with cookies" : "Eureka", Api::eureka, {}, proxy),
      returns_cookies_(returns_cookies) {
  client.after(site.any_time(0s, interval), [this] { fetch(/*full=*/true); });
}

std::optional<Time> EurekaReader::healing_time() const {
  const ApiOptions& apis = client.site().apis();
  const bool is_told_apart = returns_cookies_ || !client.has_proxy() || !apis.trusted_proxy.empty();
  if (apis.repair_period == 0s)
    return is_told_apart ? std::optional(5 * interval + Client::usual_timeout) : std::nullopt;
  // Repairs at random miss one reader in a million for 14 periods.
  return apis.repair_period * (is_told_apart ? 1 : 14) + 2 * interval + Client::usual_timeout;
}

void EurekaReader::fetch(bool full, int attempts) {
  Call call{Port::main, "GET", full ? "/eureka/apps/" : "/eureka/apps/delta"};
  const char* const with_cookies = keeps_cookies_ ? "Java-EurekaClient/v1.10.18" : "Apache-HttpClient/5.5 (Java/17)";
  call.headers = {{"Accept", "application/json"},
                  {"User-Agent", returns_cookies_ ? with_cookies : "Jersey/3.0.5 (HttpUrlConnection 17.0.15)"}};
  std::string cookies;
  for (const auto& [cookie_name, cookie] : cookies_) cookies += (cookies.empty() ? "" : "; ") + cookie;
  if (!cookies.empty()) call.headers.emplace_back("Cookie", cookies);
  client.send(std::move(call), [this, full, attempts, node = client.node()](const Reply& reply) {
    if (reply.ok()) return receive(reply, full);
    tell("comes from a failure, with status " + std::to_string(reply.status));
    if (attempts == attempts_max)
      client.move_to(node);
    else if (!keeps_cookies_)
      cookies_.clear();
    attempts > 1 ? fetch(full, attempts - 1) : fetch_later();
  });
}

void EurekaReader::fetch_later() {
  client.after(interval, [this] { fetch(known_.empty()); });
}

void EurekaReader::receive(const Reply& reply, bool full) {
  if (returns_cookies_)
    for (const std::string& line : reply.headers("Set-Cookie"))
      cookies_[line.substr(0, line.find('='))] = line.substr(0, line.find(';'));
  const Json document(reply.body);
  const JsonValue& applications = document["applications"]["application"];
  if (client.site().has_story())
    tell((full ? "full list of " : "delta of ") + std::to_string(reply.body.size()) + " bytes");
  postponed_in_a_row_ = reply.headers("Set-Cookie").empty() ? postponed_in_a_row_ + 1 : 0;
  if (postponed_in_a_row_ > 0) tell("has its delta postponed");
  if (postponed_in_a_row_ > (returns_cookies_ ? 2 : 0))
    throw std::runtime_error(name + " has too many deltas postponed");
  if (full) {
    known_.clear();
    for (const JsonValue* application : applications.items()) put_application(known_, *application);
  } else {
    Listing next = with_delta(applications);
    if (next != known_ && drops_update()) return tell("drops the delta"), fetch_later();
    known_ = std::move(next);
  }
  keep(up_in(known_));
  full || hash() == document["applications"]["apps__hashcode"].raw ? fetch_later() : fetch(/*full=*/true);
}

Listing EurekaReader::with_delta(const JsonValue& applications) const {
  Listing out = known_;
  for (const JsonValue* application : applications.items()) {
    const std::string its_service = service_of(*application);
    for (const JsonValue* instance : (*application)["instance"].items()) {
      if ((*instance)["actionType"].raw == "DELETED") {
        out.erase(its_service + '/' + (*instance)["instanceId"].text());
        continue;
      }
      if (std::ranges::none_of(out, [&](const auto& item) { return item.second.target.service == its_service; }))
        put_application(out, *application);
      put_eureka(out, its_service, *instance);
    }
  }
  return out;
}

std::string EurekaReader::hash() const {
  std::map<std::string, int> counts;
  for (const auto& [key, listed] : known_) ++counts[listed.status];
  std::string out;
  for (const auto& [status, count] : counts) out += status + '_' + std::to_string(count) + '_';
  return out;
}

}  // namespace muster::sim::healing
