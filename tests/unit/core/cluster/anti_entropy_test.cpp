#include <catch2/catch.hpp>

#include <memory>
#include <string>

#include "server/core/catalog/catalog.hpp"
#include "server/core/cluster/anti_entropy.hpp"

// Goal: records that were collected for one peer are never sent to another. Method: the peer dies during a comparison.
namespace muster::core {
namespace {

using namespace std::chrono_literals;

constexpr model::Origin a{1, 1}, b{2, 1}, c{3, 1};

struct Store final : AntiEntropy::Store {
  const ContentTree& tree() const override { return catalog.tree(); }
  const model::VersionVector& replicated() const override { return known; }
  Repaired repair(const peer::KeyedRecord&) override { return {}; }
  bool comparable(const model::Origin&) const override { return true; }
  void compared(const model::Origin&, Monotonic) override { ++comparisons; }

  Catalog catalog{1};
  model::VersionVector known;
  int comparisons = 0;
};

void put(Catalog& catalog, const std::string& id) {
  model::Instance instance;
  instance.host_name = instance.address = "10.0.0.1";
  Slot& slot = catalog.slot({"orders", id});
  auto entry = std::make_shared<Entry>();
  entry->service = slot.service->name;
  entry->id = id;
  entry->record.registration = Registration{{1, a}, 1, 1, model::pack(instance), {}, {}, 0};
  entry->record.home = {{1, a}, a};
  catalog.replace(slot, entry, true);
}

/// The digests of a node without records.
peer::Digests empty_digests(const peer::DigestAsk& ask) {
  peer::Digests out{ask.run, ask.level, ask.places, {}};
  out.sums.assign(ask.places.size() * ContentTree::parts, 0);
  return out;
}

}  // namespace

TEST_CASE("records that were collected for a peer are dropped when the peer dies") {
  Store store;
  Outbox outbox;
  Membership membership(a, outbox);
  AntiEntropy anti_entropy(outbox, membership);
  anti_entropy.connect(store);
  for (int i = 0; i < 200; ++i) put(store.catalog, std::to_string(i));  // more leaves than one request can name
  membership.up(b, true, 1s);
  anti_entropy.compare_soon(b);
  anti_entropy.pass_time(1s);
  // Compares with an empty peer down to the leaves. The peer dies after the first leaves.
  bool at_leaves = false;
  while (!at_leaves) {
    const auto messages = outbox.take();
    REQUIRE(messages.size() == 1);
    const auto& ask = std::get<peer::DigestAsk>(messages.front().message);
    at_leaves = ask.level == ContentTree::levels;
    if (at_leaves)
      anti_entropy.receive(b, peer::LeafDigests{ask.run, ask.places, {}}, 1s);
    else
      anti_entropy.receive(b, empty_digests(ask), 1s);
  }
  outbox.take();
  anti_entropy.down(b);
  membership.down(b);

  membership.up(c, true, 1s);
  anti_entropy.compare_soon(c);
  anti_entropy.pass_time(2s);
  const auto messages = outbox.take();
  REQUIRE(messages.size() == 1);
  const auto& ask = std::get<peer::DigestAsk>(messages.front().message);
  peer::Digests same{ask.run, ask.level, ask.places, {}};
  for (const std::uint64_t sum : store.catalog.tree().sums(0, 0)) same.sums.push_back(sum);
  anti_entropy.receive(c, same, 2s);
  CHECK(store.comparisons == 1);
  CHECK(outbox.take().empty());
}

TEST_CASE("only a response to the last request counts, so that a comparison ends") {
  Store store;
  Outbox outbox;
  Membership membership(a, outbox);
  AntiEntropy anti_entropy(outbox, membership);
  anti_entropy.connect(store);
  put(store.catalog, "one");
  membership.up(b, true, 1s);
  anti_entropy.compare_soon(b);
  anti_entropy.pass_time(1s);
  const peer::DigestAsk ask = std::get<peer::DigestAsk>(outbox.take().front().message);
  const peer::Digests answer = empty_digests(ask);
  peer::Digests other = answer;
  other.places.push_back(0);
  other.sums.resize(2 * ContentTree::parts, 1);
  anti_entropy.receive(b, other, 1s);
  CHECK(outbox.take().empty());
  anti_entropy.receive(b, answer, 1s);
  CHECK(outbox.take().size() == 1);
  anti_entropy.receive(b, answer, 1s);
  CHECK(outbox.take().empty());
}

}  // namespace muster::core
