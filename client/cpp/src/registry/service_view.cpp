#include "client/cpp/src/registry/service_view.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "client/cpp/src/registry/names.hpp"

namespace muster::registry {

namespace {

constexpr std::chrono::hours outdated_after(1);  // any response that is not empty replaces an older list from disk
constexpr std::chrono::minutes rewrite_after(5);
constexpr int fresh_polls = 3;

/// Returns the age of a list from disk, or nothing if it is unknown or the wall clock was set back.
std::optional<Duration> age_of(const Json& confirmed_at_ms, std::int64_t wall_ms) {
  if (!confirmed_at_ms.is_number()) return std::nullopt;
  const double age = static_cast<double>(wall_ms) - confirmed_at_ms.get<double>();
  if (age < 0) return std::nullopt;
  const double most = static_cast<double>(milliseconds_of(longest));
  return std::chrono::milliseconds(static_cast<std::int64_t>(std::min(age, most)));
}

}  // namespace

bool is_older(const Json& document, Duration age, std::int64_t wall_ms) {
  return age_of(member(document, "confirmed_at_ms"), wall_ms) > age;
}

List Published::list(Duration now) const {
  std::optional<Duration> age;
  Freshness freshness = Freshness::never;
  if (confirmed) {
    age = now - *confirmed;
    freshness = !watched && *age > fresh_polls * poll ? Freshness::stale : Freshness::fresh;
  } else if (source == Source::disk) {
    if (disk_age) age = *disk_age + (now - read_at);
    freshness = Freshness::cached_only;
  }
  std::optional<std::chrono::milliseconds> shown;
  if (age) shown = std::chrono::duration_cast<std::chrono::milliseconds>(*age);
  return List(content, source, freshness, shown);
}

ServiceView::ServiceView(std::string service, const Settings& settings)
    : service_(std::move(service)), settings_(settings) {}

Result<void> ServiceView::load(const Json& document, Duration now, std::int64_t wall_ms) {
  if (text_of(member(document, "service")) != service_)
    return Error(ErrorKind::invalid, "it belongs to another service");
  auto instances = read_instances(document);
  if (!instances) return instances.error();
  disk_age_ = age_of(member(document, "confirmed_at_ms"), wall_ms);
  members_ = Membership(*instances, {}, disk_age_ && *disk_age_ > outdated_after);
  last_response_ = std::move(*instances);
  tag = clean_tag(text_of(member(document, "etag")));
  source_ = Source::disk;
  read_at_ = now;
  seen_ = true;
  return {};
}

void ServiceView::accept(const Instances& response, const Causes& causes, Duration now) {
  const Duration step = confirmed_ ? std::min<Duration>(now - *confirmed_, 2 * settings_.poll) : Duration(0);
  const Instances before = members_.known();
  members_.forget(causes, response);
  members_.accept(response, step, settings_.preserve);
  dirty_ = dirty_ || source_ == Source::none || !same_instances(before, members_.known());
  seen_ = seen_ || !members_.known().empty();
  last_response_ = response;
  confirmed_ = now;
  source_ = Source::registry;
}

std::optional<Duration> ServiceView::write_due() const {
  if (!seen_ || !confirmed_) return std::nullopt;
  const auto last = schedule_.last();
  if (dirty_ || !last) return schedule_.next();
  if (*confirmed_ > *last) return *last + rewrite_after;
  return std::nullopt;
}

std::string ServiceView::document(Duration now, std::int64_t wall_ms, const std::vector<std::string>& nodes) {
  // The instances are text already, so that they need not be parsed again.
  const Json service = service_;
  const Json etag = members_.preserved().empty() ? tag : std::string();
  const std::int64_t confirmed_at = wall_ms - milliseconds_of(now - confirmed_.value_or(now));
  std::string text = R"({"nodes":)" + compact(Json(nodes)) + R"(,"service":)" + compact(service) +
                     R"(,"confirmed_at_ms":)" + std::to_string(confirmed_at) + R"(,"etag":)" + compact(etag) +
                     R"(,"instances":[)";
  for (const auto& [id, one] : members_.known()) {
    if (text.back() != '[') text += ',';
    text += one->document;
  }
  dirty_ = false;
  return text + "]}";
}

void ServiceView::written(Duration at, bool success) {
  schedule_.tried(at, success);
  dirty_ = dirty_ || !success;
}

Published ServiceView::publish() {
  auto preserved = members_.preserved();
  if (!content_ || content_->preserved != preserved || !same_instances(published_, members_.known())) {
    auto content = std::make_shared<List::Content>();
    content->service = service_;
    for (const auto& one : members_.known()) content->endpoints.push_back(one.second->endpoint);
    content->preserved = std::move(preserved);
    content_ = std::move(content);
    published_ = members_.known();
  }
  Published shown;
  shown.content = content_;
  shown.source = source_;
  shown.confirmed = confirmed_;
  shown.disk_age = disk_age_;
  shown.read_at = read_at_;
  shown.poll = settings_.poll;
  return shown;
}

}  // namespace muster::registry
