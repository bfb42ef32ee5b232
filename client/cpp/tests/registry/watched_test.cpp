// Goal: clients of all languages follow a stream of changes in the same way. Method: the cases that all languages run.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "client/cpp/src/registry/finder.hpp"
#include "client/cpp/src/registry/watched.hpp"
#include "client/cpp/tests/registry/cases.hpp"
#include "client/cpp/tests/registry/world.hpp"

namespace muster::registry::testing {

namespace {

Case shown(const StreamEvent& event) {
  Case shown = Case::object();
  if (!event.name.empty()) shown["name"] = event.name;
  if (!event.data.empty()) shown["data"] = event.data;
  if (event.id) shown["id"] = *event.id;
  if (event.retry) shown["retry_ms"] = event.retry->count();
  return shown;
}

/// Returns the events in a stream that arrives in these pieces.
Case events_in(const std::vector<std::string>& pieces) {
  EventParser parser;
  Case events = Case::array();
  for (const std::string& piece : pieces) {
    const auto found = parser.feed(piece);
    for (const StreamEvent& event : *found) events.push_back(shown(event));
  }
  return events;
}

Case instance(const std::string& id, const std::string& status = "UP") {
  return {{"id", id}, {"status", status}, {"address", "10.0.0.1"}, {"port", 80}, {"lease", {{"duration_s", 90}}}};
}

StreamEvent event_in(const Case& step) {
  StreamEvent event;
  event.name = step.value("event", "");
  Case document = {{"service", "s"}};
  if (step.contains("full")) {
    event.name = "service";
    document["instances"] = Case::array();
    for (const std::string id : step.at("full")) document["instances"].push_back(instance(id));
  } else if (step.contains("change")) {
    event.name = "change";
    document["id"] = step.at("change");
    document["cause"] = step.at("cause");
    document["instance"] =
        step.value("removed", false) ? Case() : instance(step.at("change"), step.value("status", "UP"));
  }
  event.data = document.dump();
  if (step.contains("id")) event.id = step.at("id");
  return event;
}

void check_step(const List& list, const Case& step) {
  Case ids = Case::array();
  Case up = Case::array();
  for (const Endpoint& one : list.endpoints()) {
    ids.push_back(one.id);
    if (one.status == Status::up) up.push_back(one.id);
  }
  CHECK(ids == step.at("list"));
  CHECK(up == step.value("up", ids));
  CHECK(Case(list.preserved()) == step.value("preserved", Case::array()));
}

}  // namespace

TEST_CASE("event_stream: the events in a stream") {
  each_case("event_stream", [](const Case& one, double) {
    const std::vector<std::string> pieces = one.at("text");
    std::vector<std::string> bytes;
    for (const std::string& piece : pieces) {
      for (const char byte : piece) bytes.emplace_back(1, byte);
    }
    CHECK(events_in(pieces) == one.at("events"));
    CHECK(events_in(bytes) == one.at("events"));
  });
}

TEST_CASE("watch_paths: the services of the next stream") {
  each_case("watch_paths", [](const Case& one, double) {
    Settings settings;
    apply(one, settings);
    WatchedLists lists;
    WatchedLists::Changes changes;
    for (const std::string service : one.value("lists", Case::array())) {
      StreamEvent event;
      event.name = "service";
      event.data = Case({{"service", service}, {"instances", Case::array()}}).dump();
      event.id = "c1";
      CHECK(lists.add(event, changes));
    }
    std::set<std::string> services = one.at("services");
    if (one.contains("long")) services.insert(std::string(one.at("long").get<std::size_t>(), 'x'));
    const std::string path = lists.path(services, alive_time(settings));
    CHECK(path == one.value("path", path));
    CHECK(path.size() == one.value("path_bytes", path.size()));
  });
}

TEST_CASE("stream_pauses: the time between two streams") {
  each_case("stream_pauses", [](const Case& one, double random) {
    Settings settings = two_nodes();
    apply(one, settings);
    World world(settings);
    world.random = random;
    StreamPause pause(world.engine.settings, world.engine.environment);
    for (const Case& stream : one.at("streams")) {
      INFO(stream.dump());
      std::optional<std::chrono::milliseconds> retry;
      if (stream.contains("retry_ms")) retry = std::chrono::milliseconds(stream.at("retry_ms"));
      CHECK(milliseconds_of(pause.after(stream.at("ids") > 1, retry, stream.contains("untried"))) ==
            stream.at("wait_ms"));
    }
  });
}

TEST_CASE("watching: how events change the list") {
  each_case("watching", [](const Case& one, double) {
    Settings settings = two_nodes();
    settings.nodes.pop_back();
    std::vector<std::string> polled;
    World world(settings, [&](const HttpRequest& request) {
      return request.path.starts_with("/v1/events") ? response(200, R"({"events": []})") : list_of(polled);
    });
    Finder finder(world.engine, std::make_shared<Front>("s"));
    WatchedLists lists;
    for (const Case& step : one.at("steps")) {
      INFO(step.dump());
      world.now += std::chrono::milliseconds(100);
      if (step.contains("ends")) {
        finder.unwatch();
        lists.path({"s"}, std::chrono::seconds(1));
      }
      if (step.contains("poll")) {
        polled = step.at("poll");
        world.run(finder.poll());
      }
      WatchedLists::Changes changes;
      const auto complete = lists.add(event_in(step), changes);
      REQUIRE(complete);
      if (*complete) finder.follow(lists.lists().at("s"), changes["s"], lists.replaces_polls());
      check_step(finder.front()->published().list(world.now), step);
      CHECK(lists.cursor() == step.value("cursor", lists.cursor()));
      CHECK(!finder.watched() == step.value("polled", !finder.watched()));
    }
  });
}

}  // namespace muster::registry::testing
