// Goal: the number of metric series is limited, whatever clients register, and no series occurs twice. Method: views
// that the test makes.
#include <set>
#include <sstream>

#include <catch2/catch.hpp>

#include "server/app/status/metrics.hpp"

using namespace muster;

namespace {

app::MetricsSnapshot with_services(const std::vector<std::pair<std::string, std::size_t>>& sizes) {
  auto all = std::make_shared<core::ServicesView>();
  auto summaries = std::make_shared<std::vector<core::ServiceSummary>>();
  for (const auto& [name, size] : sizes) {
    core::ServiceSummary service;
    service.name = std::make_shared<const std::string>(name);
    service.size = size;
    service.counts[static_cast<std::size_t>(model::Status::up)] = size;
    summaries->push_back(std::move(service));
  }
  all->groups.push_back(std::move(summaries));
  app::MetricsSnapshot snapshot;
  snapshot.services = std::move(all);
  return snapshot;
}

std::string line(const char* service, int value) {
  return "muster_instances{service=\"" + std::string(service) + "\",status=\"UP\"} " + std::to_string(value) + "\n";
}

}  // namespace

TEST_CASE("the largest services have their own series, and the others share one") {
  auto snapshot = with_services({{"a", 1}, {"b", 5}, {"c", 3}, {"d", 2}});
  snapshot.services_max = 2;
  const std::string text = app::metrics_text(snapshot);
  CHECK_THAT(text, Catch::Contains(line("b", 5)) && Catch::Contains(line("c", 3)) && Catch::Contains(line("other", 3)));
  CHECK_THAT(text, !Catch::Contains("service=\"a\""));
}

TEST_CASE("services with no instance UP show 0, and get up to half of the series however small they are") {
  auto snapshot = with_services({{"a", 9}, {"b", 8}, {"c", 7}});
  core::ServiceSummary down;
  down.name = std::make_shared<const std::string>("down");
  down.size = down.counts[static_cast<std::size_t>(model::Status::down)] = 1;
  auto all = std::make_shared<core::ServicesView>(*snapshot.services);
  all->groups.push_back(std::make_shared<std::vector<core::ServiceSummary>>(1, down));
  snapshot.services = std::move(all);
  snapshot.empty_services = {"latest", "earlier", "other"};
  snapshot.services_max = 4;
  const std::string text = app::metrics_text(snapshot);
  for (const std::string& wanted : {line("down", 0), line("latest", 0), line("a", 9), line("b", 8), line("other", 7)})
    CHECK_THAT(text, Catch::Contains(wanted));
  CHECK_THAT(text, !Catch::Contains("earlier"));
}

namespace {

std::vector<std::string> empty_names(const app::EmptyServices& empty, core::WallMs now_ms) {
  std::vector<std::string> out;
  for (const api::v1::GoneService& service : empty.services(now_ms)) out.push_back(service.name);
  return out;
}

}  // namespace

TEST_CASE("an empty service is remembered until it has an instance, a day has passed, or too many follow") {
  using Names = std::vector<std::string>;
  app::EmptyServices empty;
  for (const char* service : {"a", "b", "c", "a"}) empty.update(service, true, 1'000);
  empty.update("b", false, 1'000);
  CHECK(empty_names(empty, 86'400'999) == Names{"a", "c"});
  CHECK(empty_names(empty, 86'401'000).empty());
  for (std::size_t i = 1; i < app::EmptyServices::room_min; ++i) empty.update(std::to_string(i), true, 1'000);
  CHECK(empty_names(empty, 1'000).size() == app::EmptyServices::room_min);
  CHECK(empty_names(empty, 1'000).back() == "a");
}

TEST_CASE("services whose last instance was cancelled displace no other") {
  app::EmptyServices empty;
  empty.update("lost", true, 2'000);
  empty.update("lost", true, 1'000, /*cancelled=*/true);
  for (std::size_t i = 0; i < app::EmptyServices::room_min; ++i)
    empty.update(std::to_string(i), true, 3'000, /*cancelled=*/true);
  CHECK(empty_names(empty, 3'000).back() == "lost");
  CHECK_FALSE(empty.services(3'000).back().cancelled);
  CHECK(empty.services(3'000).size() == app::EmptyServices::room_min);
}

TEST_CASE("a service called other does not cause a second series of that name") {
  auto snapshot = with_services({{"a", 1}, {"other", 50}, {"z", 1}});
  snapshot.services_max = 1;
  CHECK_THAT(app::metrics_text(snapshot), Catch::Contains(line("other", 51)));
}

TEST_CASE("metrics without services are valid, and no series occurs twice") {
  auto snapshot = with_services({});
  snapshot.services_max = 0;
  snapshot.apis = {{"eureka", {}}, {"v1", {}}};
  std::set<std::string> series;
  std::istringstream text(app::metrics_text(snapshot));
  for (std::string one; std::getline(text, one);) {
    if (one.starts_with('#')) continue;
    CHECK((one.starts_with("muster_") || one.starts_with("process_")));
    CHECK(series.insert(one.substr(0, one.rfind(' '))).second);
  }
  CHECK(series.contains("muster_http_requests_total{api=\"v1\",code=\"5xx\"}"));
  CHECK(series.contains("muster_evictions_total{cause=\"preservation_expired\"}"));
}

TEST_CASE("nodes are named by their addresses, and only preservations of this node are counted") {
  auto snapshot = with_services({});
  snapshot.cluster.address = "10.0.0.1:8761";
  core::PeerView dead;
  dead.origin = {2, 1};
  dead.address = "10.0.0.2:8761";
  snapshot.cluster.peers = {dead};
  net::PeerLinkStatus link;
  link.origin = {2, 1};
  snapshot.cluster.links.links = {link};
  core::Preservation own, other;
  own.node = "10.0.0.1:8761";
  other.node = "10.0.0.2:8761";
  snapshot.self_preservation.preservations = {own, other};
  const std::string text = app::metrics_text(snapshot);
  CHECK_THAT(text, Catch::Contains("muster_peer_linked{peer=\"10.0.0.2:8761\"} 0\n"));
  CHECK_THAT(text, Catch::Contains("muster_link_queue_bytes{peer=\"10.0.0.2:8761\"} 0\n"));
  CHECK_THAT(text, Catch::Contains("muster_preserved_scopes{kind=\"all\"} 1\n"));
}
