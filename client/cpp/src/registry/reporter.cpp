#include "client/cpp/src/registry/reporter.hpp"

#include <algorithm>
#include <boost/asio/use_awaitable.hpp>
#include <nlohmann/json.hpp>
#include <ranges>
#include <utility>

#include "client/cpp/src/balance/tally.hpp"
#include "client/cpp/src/registry/complete_settings.hpp"

namespace muster::registry {

namespace {

constexpr std::chrono::seconds report_period(5);
constexpr std::chrono::minutes report_pause(1);  // after a node has said that it takes no reports from this client

// What a node accepts.
constexpr std::size_t services_per_report = 100;
constexpr std::ptrdiff_t ejected_per_report = 100;
constexpr std::uint64_t reported_calls_max = 1'000'000'000;

Json document_of(const std::string& service, const Observations& observed) {
  Json report = {{"service", service}, {"ejected", Json::array()}};
  for (const std::string& id : observed.avoided | std::views::take(ejected_per_report)) report["ejected"].push_back(id);
  for (const auto& [version, counts] : observed.calls) {
    report["calls"].push_back(Json{{"version", version ? Json(*version) : Json()},
                                   {"calls", std::min(counts.calls, reported_calls_max)},
                                   {"failures", std::min(counts.failures, reported_calls_max)}});
  }
  return report;
}

}  // namespace

/// One request. A report is only a hint, so it bypasses the `Caller`: its failure changes nothing for other requests,
/// and is not logged.
class Reporter::Delivery final : public Task {
 public:
  Delivery(Engine& engine, HttpRequest request)
      : Task(engine.loop, engine.environment), engine_(engine), request_(std::move(request)) {}

  bool allows_next(Duration now) { return ended().happened() && now >= pause_end_; }

  boost::asio::awaitable<std::optional<Duration>> step() override {
    if (std::exchange(sent_, true)) co_return std::nullopt;  // a step that throws is taken again
    const auto response = co_await engine_.transport->send(request_, engine_.settings.request_timeout, stop_);
    const int status = response ? response->status : 0;
    if (status == 401 || status == 403 || status == 404 || status == 405)
      pause_end_ = environment_.now() + report_pause;
    co_return std::nullopt;
  }

 private:
  Engine& engine_;
  const HttpRequest request_;
  bool sent_ = false;
  Duration pause_end_{0};
};

Reporter::Reporter(Engine& engine) : engine_(engine), caller_(random_id()) {}

void Reporter::look(const std::vector<std::shared_ptr<Front>>& fronts) {
  const Duration now = engine_.environment.now();
  for (const auto& front : fronts) collect(*front, now);
  std::erase_if(pending_, [&](const auto& one) {  // the client has dropped the service
    return std::ranges::none_of(fronts, [&](const auto& front) { return front->service == one.first; });
  });
  const std::vector<std::string> services = due(now);
  if (services.empty() || (delivery_ && !delivery_->allows_next(now))) return;
  Json document = {{"caller", caller_}, {"services", Json::array()}};
  for (const std::string& service : services) document["services"].push_back(take_report(service, now));
  const auto node = engine_.nodes.peek({}, false);
  if (!node) return;
  delivery_ = std::make_shared<Delivery>(engine_, HttpRequest{*node, "POST", "/v1/reports", "", compact(document)});
  Task::start(delivery_);
}

void Reporter::stop() {
  if (delivery_) delivery_->stop();
}

void Reporter::collect(const Front& front, Duration now) {
  auto known = pending_.extract(front.service);
  Pending before = known ? std::move(known.mapped()) : Pending{.observed = {}, .due = now + report_period};
  Observations all;
  all.calls = std::move(before.observed.calls);
  for (const auto& selection : front.selections()) {
    Observations observed = selection->balancer.take_observations(Time(now));
    all.ejected.merge(observed.ejected);
    all.avoided.merge(observed.avoided);
    for (const auto& [version, counts] : observed.calls) detail::add_counts(all.calls, version, counts);
  }
  if (!before.named_endpoints && all.avoided.empty() && all.calls.empty()) return;
  const bool has_grown = !std::ranges::includes(before.observed.ejected, all.ejected) ||
                         !std::ranges::includes(before.observed.avoided, all.avoided);
  pending_[front.service] = {std::move(all), before.named_endpoints,
                             has_grown ? std::min(before.due, now) : before.due};
}

std::vector<std::string> Reporter::due(Duration now) const {
  auto services = std::ranges::to<std::vector<std::string>>(std::views::keys(pending_));
  std::ranges::stable_sort(services, {}, [this](const std::string& service) { return pending_.at(service).due; });
  if (services.empty() || pending_.at(services.front()).due > now) return {};
  services.resize(std::min(services.size(), services_per_report));  // those that are not due yet go along
  return services;
}

Json Reporter::take_report(const std::string& service, Duration now) {
  Pending& pending = pending_.at(service);
  Json report = document_of(service, pending.observed);
  pending.observed.calls.clear();
  pending.named_endpoints = !pending.observed.avoided.empty();
  pending.due = now + report_period;
  return report;
}

}  // namespace muster::registry
