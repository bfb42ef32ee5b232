#pragma once

#include <tuple>
#include <vector>

#include "proto/peer/message.hpp"

// One message of every kind with all fields set, and functions that compare messages field by field. Comparing their
// bytes would not detect a field that is never written.
namespace muster::test {

inline const model::Origin node_a{0x0102030405060708, 1795000000123};
inline const model::Origin node_b{0xf1f2f3f4f5f6f7f8, 1795000000456};
inline constexpr std::uint64_t clock_0 = std::uint64_t{1795000001000} << 16;

inline peer::KeyedRecord bare_record() {
  return {{"orders", "w1"}, {}};
}

inline peer::KeyedRecord registered_record() {
  peer::KeyedRecord out{{"orders", "w2"}, {}};
  model::Instance instance;
  instance.host_name = "w2";
  model::Registration& registration = out.record.registration.emplace();
  registration.version = {clock_0 + 1, node_a};
  registration.incarnation = 1795000000999;
  registration.rank = 1795000001000;
  registration.payload = model::pack(instance);
  registration.reported = model::Status::starting;
  registration.lease = {5, 4'294'967'295};
  registration.dirty_ms = -7;
  out.record.home = {{clock_0 + 1, node_a}, node_a};
  return out;
}

/// A record with every member, and every field of each.
inline peer::KeyedRecord full_record() {
  peer::KeyedRecord out = registered_record();
  out.key = {"orders", "w3-\xc3\xa9"};
  out.record.metadata_overrides = std::make_shared<const model::MetadataOverrides>(
      model::MetadataOverrides{{"", {{clock_0 + 2, node_b}, "v"}}, {"gone", {{clock_0 + 3, node_a}, std::nullopt}}});
  model::Override drain;
  drain.version = {clock_0 + 4, node_b};
  drain.value = model::Status::out_of_service;
  drain.reason = "maintenance";
  drain.by = "ops";
  drain.until_ms = 1795000002000;
  drain.ends_with_cancel = true;
  drain.ends = {clock_0 + 2, node_a};
  out.record.override_ = model::ShownOverride(drain);
  out.record.home = {{clock_0 + 5, node_b}, node_a};
  out.record.unreachable = std::make_shared<const model::Unreachable>(
      model::Unreachable{{clock_0 + 10, node_a}, {clock_0 + 5, node_b}, "refused"});
  model::Tombstone tombstone;
  tombstone.cancelled = {clock_0 + 6, node_a};
  tombstone.fenced = model::incarnation_max;
  tombstone.evicted = {clock_0 + 7, node_b};
  tombstone.why = model::Cause::preservation_released;
  tombstone.evicted_home = {clock_0 + 5, node_b};
  tombstone.cancelled_by = "10.0.0.9";
  tombstone.evicted_by = "ops";
  out.record.tombstone = std::make_shared<const model::Tombstone>(tombstone);
  out.record.superseded = std::make_shared<const model::Superseded>(
      model::Superseded{{model::incarnation_max, {clock_0 + 6, node_a}, {clock_0 + 8, node_a}},
                        {{clock_0 + 5, node_b}, {clock_0 + 7, node_b}, {clock_0 + 9, node_a}}});
  out.record.extensions =
      std::make_shared<const model::Extensions>(model::Extensions{{"source", {{clock_0 + 11, node_b}, "later"}}});
  return out;
}

/// Records that have one member each.
inline std::vector<peer::KeyedRecord> single_members() {
  std::vector<peer::KeyedRecord> out(7, bare_record());
  const peer::KeyedRecord full = full_record();
  out[0].record.registration = full.record.registration;
  out[1].record.metadata_overrides = full.record.metadata_overrides;
  out[2].record.override_ = model::ShownOverride(model::Override{{clock_0, node_b}, {}, {}, {}, 0, false, {}});
  out[3].record.home = full.record.home;
  auto tombstone = std::make_shared<model::Tombstone>();
  tombstone->cancelled_by = "10.0.0.9";
  out[4].record.tombstone = std::move(tombstone);
  out[5].record.superseded = full.record.superseded;
  out[6].record.unreachable = full.record.unreachable;
  return out;
}

inline model::VersionVector a_vector() {
  model::VersionVector out;
  out.raise(node_a, clock_0);
  out.raise(node_b, 1);
  return out;
}

/// A beacon of an idle cluster of five nodes, years after their boots and with a million leases.
inline peer::Beacon steady_beacon() {
  peer::Beacon out;
  out.tick = (1u << 28) - 1;
  out.ready = true;
  out.known_digest = 0x1112131415161718;
  out.content = 0x2122232425262728;
  out.leases = {1'000'000, 0x3132333435363738};
  for (std::uint64_t node = 1; node <= 3; ++node)
    out.relayed.emplace_back(model::Origin{node_b.node + node, node_b.boot + node}, (1u << 28) - node);
  return out;
}

inline model::Preservation a_preservation() {
  model::Preservation out;
  out.kind = model::ScopeKind::subnet;
  out.name = "10.0.0.0/24";
  out.reason = "5 of 9 leases failed together";
  out.since_ms = 1795000003000;
  out.until_ms = 1795000004000;
  out.ending = true;
  out.instances = 9;
  out.failing = 5;
  out.preserved = {{"orders", "w1"}, {"orders", "w2"}};
  out.preserved_count = 200;
  out.released_by = "ops";
  return out;
}

inline std::vector<peer::Message> a_message_of_every_kind() {
  const std::vector<peer::KeyedRecord> records{bare_record(), registered_record(), full_record()};
  peer::Beacon beacon = steady_beacon();
  beacon.full = beacon.repeat = true;
  beacon.known = a_vector();
  beacon.notes = peer::BeaconNotes{1'760'000'000, peer::RefillPhase::refilling, 40};
  using namespace std::chrono_literals;
  return {
      peer::Changes{node_b, clock_0, clock_0 + 8, true, records, "10.0.0.9"},
      peer::Applied{node_b, clock_0},
      peer::Pull{7, a_vector()},
      peer::StateChunk{7, 300, peer::StateChunk::Head{a_vector(), a_vector(), true}, records, true},
      peer::ChunkApplied{7, 70'000},
      beacon,
      peer::Renewals{{{{"orders", "w1"}, 0ms}, {{"orders", "w2"}, 1500ms}}},
      peer::LeaseStates{
          true, {{{"orders", "w1"}, model::LeaseState::late}, {{"orders", "w2"}, model::LeaseState::preserved}}},
      peer::DigestAsk{5, 4, {0, 65'535}},
      peer::Digests{5, 1, {15}, std::vector<std::uint64_t>(16, 0x4142434445464748)},
      peer::LeafDigests{5, {65'535}, {{1, 2}, {3, 0xffffffffffffffff}}},
      peer::Repair{5, records, {1, 0xffffffffffffffff}},
      peer::Report{{a_preservation()}, {{node_b.node, "10.0.0.2:8761", 1795000000000}}},
      peer::Release{model::ScopeKind::subnet, "10.0.0.0/24", "10.0.0.9"},
      peer::CheckNotes{
          {{{"orders", "w1"},
            {peer::CheckStep::verdict, 1, 2, {model::CheckOutcome::http_status, 503, "10.0.0.5"}, 3, 4, 5}}}},
      peer::StoreRequest{7, records},
      peer::StoreResponse{7, true},
      peer::PortReports{{{{"orders", "w1"},
                          {peer::PortState::silent, 0xffffffffffffffff, true, false, true, false, true, false, 3500}}}},
  };
}

template <typename Value, typename Equal>
bool same(const std::shared_ptr<const Value>& a, const std::shared_ptr<const Value>& b, Equal equal) {
  return (a == nullptr) == (b == nullptr) && (a == nullptr || equal(*a, *b));
}

inline bool same(const model::Record& a, const model::Record& b) {
  const auto registration = [](const model::Registration& r) {
    return std::tuple(r.version, r.incarnation, r.rank, *r.payload, r.reported, r.lease, r.dirty_ms);
  };
  const auto override_value = [](const model::Override& o) {
    return std::tie(o.version, o.value, o.reason, o.by, o.until_ms, o.ends_with_cancel, o.ends);
  };
  const auto tombstone = [](const model::Tombstone& t) {
    return std::tie(t.cancelled, t.fenced, t.evicted, t.why, t.evicted_home, t.cancelled_by, t.evicted_by);
  };
  const auto unreachable = [](const model::Unreachable& u) { return std::tie(u.version, u.home, u.reason); };
  const auto entry = [](const auto& x, const auto& y) {
    return std::tie(x.first, x.second.version, x.second.value) == std::tie(y.first, y.second.version, y.second.value);
  };
  if (a.registration.has_value() != b.registration.has_value()) return false;
  if (a.registration && registration(*a.registration) != registration(*b.registration)) return false;
  const auto entries = [&](const auto& x, const auto& y) {
    return std::equal(x.begin(), x.end(), y.begin(), y.end(), entry);
  };
  return same(a.metadata_overrides, b.metadata_overrides, entries) && same(a.extensions, b.extensions, entries) &&
         same(a.override_, b.override_,
              [&](const auto& x, const auto& y) { return override_value(x) == override_value(y); }) &&
         std::tie(a.home.version, a.home.node) == std::tie(b.home.version, b.home.node) &&
         same(a.unreachable, b.unreachable,
              [&](const auto& x, const auto& y) { return unreachable(x) == unreachable(y); }) &&
         same(a.tombstone, b.tombstone, [&](const auto& x, const auto& y) { return tombstone(x) == tombstone(y); }) &&
         same(a.superseded, b.superseded, [](const auto& x, const auto& y) { return x == y; });
}

inline bool same(const std::vector<peer::KeyedRecord>& a, const std::vector<peer::KeyedRecord>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const auto& x, const auto& y) { return x.key == y.key && same(x.record, y.record); });
}

inline bool same(const peer::Changes& a, const peer::Changes& b) {
  return std::tie(a.origin, a.from, a.to, a.confirm, a.by) == std::tie(b.origin, b.from, b.to, b.confirm, b.by) &&
         same(a.records, b.records);
}
inline bool same(const peer::Applied& a, const peer::Applied& b) {
  return std::tie(a.origin, a.to) == std::tie(b.origin, b.to);
}
inline bool same(const peer::Pull& a, const peer::Pull& b) {
  return std::tie(a.id, a.known) == std::tie(b.id, b.known);
}
inline bool same(const peer::StateChunk& a, const peer::StateChunk& b) {
  if (a.head.has_value() != b.head.has_value()) return false;
  const auto head = [](const peer::StateChunk::Head& h) { return std::tie(h.cover, h.floors, h.full); };
  if (a.head && head(*a.head) != head(*b.head)) return false;
  return std::tie(a.pull, a.index, a.last) == std::tie(b.pull, b.index, b.last) && same(a.records, b.records);
}
inline bool same(const peer::ChunkApplied& a, const peer::ChunkApplied& b) {
  return std::tie(a.pull, a.index) == std::tie(b.pull, b.index);
}
inline bool same(const peer::Beacon& a, const peer::Beacon& b) {
  const auto all = [](const peer::Beacon& m) {
    return std::tie(m.tick, m.ready, m.full, m.repeat, m.known_digest, m.known, m.content, m.leases, m.relayed);
  };
  return all(a) == all(b) && a.notes == b.notes;
}
inline bool same(const peer::Renewals& a, const peer::Renewals& b) {
  return a.renewed == b.renewed;
}
inline bool same(const peer::LeaseStates& a, const peer::LeaseStates& b) {
  return a.full == b.full && a.lease_states == b.lease_states;
}
inline bool same(const peer::DigestAsk& a, const peer::DigestAsk& b) {
  return std::tie(a.run, a.level, a.places) == std::tie(b.run, b.level, b.places);
}
inline bool same(const peer::Digests& a, const peer::Digests& b) {
  return std::tie(a.run, a.level, a.places, a.sums) == std::tie(b.run, b.level, b.places, b.sums);
}
inline bool same(const peer::LeafDigests& a, const peer::LeafDigests& b) {
  return std::tie(a.run, a.places, a.records) == std::tie(b.run, b.places, b.records);
}
inline bool same(const peer::Repair& a, const peer::Repair& b) {
  return std::tie(a.run, a.wanted) == std::tie(b.run, b.wanted) && same(a.records, b.records);
}
inline bool same(const peer::Report& a, const peer::Report& b) {
  return a.preservations == b.preservations && a.addresses == b.addresses;
}
inline bool same(const peer::Release& a, const peer::Release& b) {
  return std::tie(a.kind, a.name, a.by) == std::tie(b.kind, b.name, b.by);
}
inline bool same(const peer::PortReports& a, const peer::PortReports& b) {
  return a.reports == b.reports;
}
inline bool same(const peer::CheckNotes& a, const peer::CheckNotes& b) {
  return a.notes == b.notes;
}
inline bool same(const peer::StoreRequest& a, const peer::StoreRequest& b) {
  return same(peer::Repair{a.id, a.records, {}}, peer::Repair{b.id, b.records, {}});
}
inline bool same(const peer::StoreResponse& a, const peer::StoreResponse& b) {
  return a.id == b.id && a.stored == b.stored;
}
inline bool same(const peer::Message& a, const peer::Message& b) {
  return std::visit(
      [&b](const auto& message) {
        const auto* other = std::get_if<std::decay_t<decltype(message)>>(&b);
        return other != nullptr && same(message, *other);
      },
      a);
}

}  // namespace muster::test
