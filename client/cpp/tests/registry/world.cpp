#include "client/cpp/tests/registry/world.hpp"

#include <nlohmann/json.hpp>

namespace muster::registry::testing {

namespace {

class FakeTransport final : public Transport {
 public:
  FakeTransport(World& world, World::Respond respond) : world_(world), respond_(std::move(respond)) {}

  boost::asio::awaitable<Result<HttpResponse>> send(const HttpRequest& request, Duration, Stop&) override {
    world_.requests.push_back(request);
    HttpResponse response = respond_ ? respond_(request) : HttpResponse();
    if (response.status == 0) co_return Error(ErrorKind::unavailable, "refused");
    co_return response;
  }

  boost::asio::awaitable<Result<std::shared_ptr<Stream>>> open(const HttpRequest&, Duration, Stop&) override {
    co_return Error(ErrorKind::unavailable, "refused");
  }

 private:
  World& world_;
  const World::Respond respond_;
};

Environment environment_of(World& world) {
  Environment made;
  made.now = [&world] { return world.now; };
  made.random = [&world] { return world.random; };
  made.wall_ms = [&world] { return 1'700'000'000'000 + milliseconds_of(world.now); };
  made.log = [&world](const std::string& line) { world.log.push_back(line); };
  return made;
}

Settings without_default_folder(Settings settings) {
  if (settings.cache_dir.empty()) settings.cache_dir = "none";
  return settings;
}

}  // namespace

World::World(Settings settings, Respond respond)
    : engine(
          without_default_folder(std::move(settings)), environment_of(*this),
          [&](boost::asio::io_context&, const Settings&) { return std::make_unique<FakeTransport>(*this, respond); }) {}

Settings two_nodes() {
  Settings settings;
  settings.nodes = {"http://a:1", "http://b:1"};
  settings.client_id = "client-12";
  return settings;
}

HttpResponse response(int status, std::string body) {
  HttpResponse made;
  made.status = status;
  made.body = std::move(body);
  return made;
}

HttpResponse list_of(const std::vector<std::string>& ids) {
  Json instances = Json::array();
  for (const std::string& id : ids) {
    instances.push_back(
        {{"id", id}, {"status", "UP"}, {"address", "10.0.0.1"}, {"port", 80}, {"lease", {{"duration_s", 90}}}});
  }
  return response(200, Json({{"service", "s"}, {"instances", instances}}).dump());
}

HttpResponse problem(int status, const std::string& type) {
  return response(status, Json({{"type", "urn:muster:problem:" + type}, {"detail", "as the test wants it"}}).dump());
}

}  // namespace muster::registry::testing
