#include "client/cli/show/watched_service.hpp"

#include <algorithm>
#include <utility>

#include "client/cli/own_instances.hpp"

namespace muster::cli {
namespace {

constexpr std::int64_t preserve_max_s = 600;

/// Leaves out what differs between nodes, so that a failover is no change.
std::string content_of(const Document& instance) {
  return instance.with("updated_at", {}).with("lease", {}).json();
}

}  // namespace

WatchedService::WatchedService(Session& session, const std::string& service)
    : session_(session), watch_(session.admin().watch({service})) {}

std::vector<Document> WatchedService::changes(std::chrono::milliseconds limit) {
  auto events = watch_.next(limit);
  if (!events) {
    if (events.error().kind != ErrorKind::unavailable) throw failure_of(events.error());
    outage_ = events.error();
    synced_ = false;
    return {};
  }
  for (const Admin::Event& event : *events) apply(event);
  const auto now = std::chrono::steady_clock::now();
  for (auto place = preserved_.begin(); synced_ && place != preserved_.end();) {
    const auto [id, end] = *place++;
    if (end <= now) replace(id, {}, "unlisted");
  }
  return std::exchange(changes_, {});
}

void WatchedService::apply(const Admin::Event& event) {
  const Document data = Document::parse(event.data);
  if (event.name == "service") {
    replace_all(data["instances"].items());
    listed_ = true;
  } else if (event.name == "change") {
    replace(data["id"].text(), data["instance"], data["cause"]);
  } else if (event.name == "synced") {
    if (!std::exchange(listed_, false) && data["complete"]) replace_all({});
    remove_unlisted(event.doubtful);
    session_.heard(event.node, bool(data["isolated"]));
    synced_ = true;
    outage_.reset();
  }
}

void WatchedService::replace_all(const std::vector<Document>& instances) {
  for (const auto& [id, instance] : instances_) unlisted_.insert(id);
  for (const Document& instance : instances) replace(instance["id"].text(), instance, "listed");
}

void WatchedService::remove_unlisted(bool doubtful) {
  for (const std::string& id : std::exchange(unlisted_, {})) {
    const std::chrono::seconds lease(std::min(instances_.at(id)["lease"]["duration_s"].number(), preserve_max_s));
    if (doubtful) preserved_.try_emplace(id, std::chrono::steady_clock::now() + lease);
    if (!preserved_.contains(id)) replace(id, {}, "unlisted");
  }
}

void WatchedService::replace(const std::string& id, const Document& instance, const Document& cause) {
  unlisted_.erase(id);
  preserved_.erase(id);
  const auto known = instances_.find(id);
  const Document before = known == instances_.end() ? Document() : known->second;
  if (content_of(before) == content_of(instance)) return;
  const Document service = (instance ? instance : before)["service"];
  changes_.push_back(Document::object({{"service", service}, {"id", id}, {"cause", cause}, {"instance", instance}}));
  if (instance) {
    instances_[id] = instance;
    has_seen_own_ = has_seen_own_ || !is_reserve(instance);
  } else {
    instances_.erase(id);
  }
}

std::vector<Document> WatchedService::instances() const {
  std::vector<Document> all;
  all.reserve(instances_.size());
  for (const auto& [id, instance] : instances_) all.push_back(instance);
  return all;
}

std::int64_t WatchedService::up(bool counts_reserves) const {
  return std::ranges::count_if(instances_, [&](const auto& one) {
    return one.second["status"].is("UP") && (counts_reserves || !is_reserve(one.second));
  });
}

}  // namespace muster::cli
