#include "tests/sim/cluster/healing/judge.hpp"

#include <algorithm>
#include <cmath>
#include <stdexcept>

#include "tests/sim/cluster/healing/readers/native.hpp"

namespace muster::sim::healing {
namespace {

constexpr const char* refilling = "a node still refills";
/// A cluster that stays empty waits this long for its instances, after its start.
constexpr Time refill_max = 5min + 40s;

/// These APIs keep only the ratios of a service's weights.
List comparable(const List& list, Api api) {
  if (api == Api::native || api == Api::eureka) return list;
  // Nacos's clients never call an instance of weight 0. The others take equal weights alike.
  const double all_zero = api == Api::nacos ? 0 : 1200;
  double most = 0;
  for (const Target& target : list) most = std::max(most, target.weight);
  List out;
  for (const Target& target : list)
    out.insert({target.service, target.endpoint, most == 0 ? all_zero : std::round(1200 * target.weight / most)});
  return out;
}

/// A dead instance whose port another process has taken can stay for two terms of the longest lease, which is that of
/// Nacos's gRPC, and for two preservations.
Time healing_time_of_nodes(const core::Settings& settings) {
  return 2 * (60s + settings.self_preservation.preserve_max_infrastructure);
}

}  // namespace

std::string Tally::text() const {
  std::string out = "Judged " + std::to_string(instances) + " instances and " + std::to_string(lists) +
                    " lists. The nodes were right after at most " + std::to_string(slowest_nodes / 1s) + " s.\n";
  for (const auto& [reason, count] : exemptions) out += "  " + std::to_string(count) + " exempt: " + reason + '\n';
  return out;
}

void Judge::await_healing(Time hold) {
  site_.tell("the faults have ended");
  const Time healed = agreed_ = site_.now();
  Time nodes_wrong{0};
  disagreement_ = "the nodes were not read";
  for (Time last_wrong = healed; site_.now() - last_wrong < hold; site_.cluster().run_for(1s)) {
    if (const std::string fault = fault_of_nodes(); !fault.empty()) {
      last_wrong = agreed_ = site_.now() + 1s;
      const Time limit = fault == refilling ? refill_max : healing_time_of_nodes(site_.cluster().machine(0).settings());
      if (site_.now() - healed > limit) fail(fault);
      if (fault != refilling) nodes_wrong = agreed_ - healed;
      continue;
    }
    for (const auto& reader : readers_) {
      const std::optional<Time> limit = reader->healing_time();
      const std::string fault = fault_of(*reader);
      if (fault.empty() || !limit) continue;
      if (site_.now() - agreed_ > *limit) fail(fault);
      last_wrong = site_.now();
    }
  }
  tally_.slowest_nodes = std::max(tally_.slowest_nodes, nodes_wrong);
  close_round();
}

bool Judge::follow_changes() {
  bool has_changed = false;
  for (std::size_t node = 0; node < site_.cluster().size(); ++node) {
    const auto& changes = site_.cluster().machine(node).changes();
    for (std::size_t& next = followed_changes_[node]; next < changes.size(); ++next) {
      const core::Change& change = changes[next].change;
      has_changed = true;
      if (change.past || (change.cause != core::Cause::expired && change.cause != core::Cause::preservation_expired))
        continue;
      evicted_.insert(*change.entry->service + '/' + change.entry->id);
      last_eviction_ = std::max(last_eviction_, changes[next].at);
    }
  }
  return has_changed;
}

std::string Judge::read_nodes() {
  const std::vector<std::size_t> nodes = site_.cluster().members();
  for (const std::size_t node : nodes) {
    client_.move_to(node);
    Listing listing;
    for (const std::string& service : services) {
      std::optional<Reply> reply;
      client_.send({Port::main, "GET", "/v1/services/" + service}, [&](const Reply& got) { reply = got; });
      while (!reply) site_.cluster().run_for(2ms);
      if (!reply->headers("Muster-Refilling").empty()) return refilling;
      if (reply->failed() || !reply->headers("Muster-Isolated").empty())
        return "node " + std::to_string(node) + " is not ready";
      const Json document(reply->body);
      for (const JsonValue* instance : document["instances"].items()) put_native(listing, *instance);
    }
    if (listing == listing_) continue;
    if (node != nodes.front()) {
      std::erase_if(listing, [&](const auto& item) {
        return std::erase_if(listing_, [&](const auto& other) { return other == item; }) > 0;
      });
      return (listing.empty() ? listing_ : listing).begin()->first + " differs between the nodes";
    }
    listing_ = std::move(listing);
    agreed_ = site_.now();
  }
  return {};
}

std::string Judge::fault_of_nodes() {
  if (fleet_.is_writing()) return "a write does not succeed";
  if (follow_changes() || !disagreement_.empty()) disagreement_ = read_nodes();
  for (const std::string& key : evicted_) model_.note_eviction(key);
  // A live instance registers again at once, so the list may have been wrong only between two reads.
  if (disagreement_.empty() && last_eviction_ > agreed_) return "the nodes go on evicting instances";
  return disagreement_.empty() ? model_.fault_in(listing_) : disagreement_;
}

std::string Judge::fault_of(const Reader& reader) const {
  const List right = model_.list_for(listing_, reader.api, reader.service);
  if (comparable(reader.list(), reader.api) == comparable(right, reader.api)) return {};
  return reader.name + " has " + to_text(reader.list()) + " in place of " + to_text(right);
}

/// Even during faults, no reader may get a durable instance that was deregistered in an earlier round.
void Judge::expect_no_return() {
  for (const auto& reader : readers_)
    for (const Target& target : reader->take_seen())
      if (model_.was_removed_before(target, round_began_))
        fail(reader->name + " got the deregistered " + to_text({target}));
}

void Judge::close_round() {
  site_.tell("all is right");
  expect_no_return();
  for (const auto& [key, record] : model_.records()) {
    tally_.instances += record.registered ? 1 : 0;
    if (const std::string reason = model_.exemption_of(record); !reason.empty()) ++tally_.exemptions[reason];
  }
  for (; counted_refusals_ < fleet_.refused_writes(); ++counted_refusals_)
    ++tally_.exemptions["a node refused the write of an operator, which must then have no effect"];
  tally_.lists += readers_.size();
  for (const auto& reader : readers_)
    if (!reader->healing_time() && !fault_of(*reader).empty())
      ++tally_.exemptions["a Eureka reader cannot be told apart, and the regular repair is off"];
  model_.settle(listing_, site_.now());
  evicted_.clear();
  round_began_ = site_.now();
}

void Judge::fail(const std::string& fault) {
  site_.tell("WRONG: " + fault);
  throw std::runtime_error(fault + '\n');
}

}  // namespace muster::sim::healing
