#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/core/node_world.hpp"

// A single node whose probes get their results from the test.
namespace muster::core::test {

inline Settings on_loopback() {
  Settings settings;
  settings.crash_detection.loopback = true;
  return settings;
}

struct Detecting {
  explicit Detecting(const Settings& settings = on_loopback()) : node(settings, now, 7) { pass(1s); }
  /// Starts from the snapshot of an earlier boot.
  Detecting(const Settings& settings, Detecting& earlier) : now(earlier.now), node(settings, now, 7) {
    const Snapshot snapshot = earlier.node.snapshot();
    for (const EntryPtr& entry : snapshot.live.list()) node.restore({entry->key(), entry->record});
    node.restored(snapshot.known, snapshot.floors);
    for (const KnownPort& port : earlier.node.known_ports().list()) node.restore_port(port);
  }

  void handle(Event event) {
    Effects effects = node.handle(std::move(event), now);
    probes.insert(probes.end(), effects.probes.begin(), effects.probes.end());
    for (const Change& change : effects.changes) causes.push_back(change.cause);
    for (const Outgoing& sent : effects.messages)
      if (const auto* message = std::get_if<peer::PortReports>(&sent.message)) reports.append_range(message->reports);
  }
  void pass(Monotonic span) {
    for (const Monotonic until = now.monotonic + span; now.monotonic < until;) {
      now.monotonic += 100ms;
      now.wall_ms += 100;
      handle(Timer{});
    }
  }
  void command(Command command, const Caller& caller) {
    handle(Request{1, std::make_shared<const Caller>(caller), std::move(command)});
  }
  void add(const std::string& id, const Caller& caller, const std::string& address = "10.0.0.1",
           const std::string& service = "orders") {
    model::Instance registered;
    registered.host_name = registered.address = address;
    registered.port = {8080, true};
    Register command = registration(id);
    command.key.service = service;
    command.payload = model::pack(registered);
    this->command(std::move(command), caller);
  }
  /// Sends this result for all probes that wait for one, and returns their number.
  std::size_t respond(ProbeResult result) {
    const std::vector<Probe> waiting = std::exchange(probes, {});
    for (const Probe& probe : waiting) handle(Probed{probe.id, result});
    return waiting.size();
  }

  /// Lets time pass. Each probe gets the result that `network` has for its address, or else `connected`.
  void run(Monotonic span) {
    for (const Monotonic until = now.monotonic + span; now.monotonic < until; pass(100ms)) {
      while (!probes.empty())
        for (const Probe& probe : std::exchange(probes, {})) {
          ++(probe.target.is_host() ? pings : connections)[probe.target.address];
          const auto known = network.find(probe.target.is_host() && blocks_pings ? "" : probe.target.address);
          handle(Probed{probe.id, known != network.end() ? known->second : ProbeResult::connected});
        }
    }
  }
  /// Registers the instances "1" to `count`, each from its own address and over the connection with its number.
  void add_fleet(std::uint64_t count, const std::string& service = "orders", std::uint64_t first = 1) {
    for (std::uint64_t number = first; number < first + count; ++number)
      add(std::to_string(number), {.address = address_of(number), .connection = number}, address_of(number), service);
    run(2s);  // longer than the silence that a signal stands for
  }
  static std::string address_of(std::uint64_t number) { return "10.0.1." + std::to_string(number); }
  void kill(std::uint64_t number) {
    network[address_of(number)] = ProbeResult::refused;
    handle(ConnectionClosed{number});
  }
  void unplug(std::uint64_t number) {
    network[address_of(number)] = ProbeResult::unknown;
    handle(HostSilence{address_of(number)});
  }
  std::size_t down() { return node.registry()->counts[static_cast<std::size_t>(Status::down)]; }
  Evidence evidence(const std::string& id) {
    return *node.handle(Request{1, nullptr, ReadInstance{{"orders", id}}}, now).replies.at(0).outcome.state.evidence;
  }

  std::map<std::string, ProbeResult> network{{"", ProbeResult::unknown}};
  bool blocks_pings = false;
  std::map<std::string, unsigned> pings, connections;  ///< by address
  Now now{1000s, World::start_ms};
  Node node;
  std::vector<Probe> probes;
  std::vector<Cause> causes;
  std::vector<std::pair<Key, peer::PortReport>> reports;  ///< to the peers
};

inline const Caller client{"10.0.0.1", {}, false, 5};

}  // namespace muster::core::test
