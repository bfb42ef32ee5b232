#include <catch2/catch.hpp>

#include "server/core/merge/merge.hpp"
#include "server/core/values/record.hpp"
#include "tests/sim/random.hpp"
#include "tests/sim/seeds.hpp"

// The order in which nodes merge records must not change the result, or nodes would not agree. These tests check that
// with random records.
namespace muster::sim {
namespace {

/// Returns one of a few versions, so that the same version occurs often. A version identifies one write, so the same
/// version always has the same content.
core::Version version_of(Random& random) {
  return core::Version{1 + random.below(6), model::Origin{1 + random.below(2), 1}};
}

core::Record random_record(Random& random) {
  core::Record record;
  if (random.permille(850)) {
    core::Registration registration;
    registration.version = version_of(random);
    const std::uint64_t word = registration.version.clock * 10 + registration.version.origin.node;
    registration.incarnation = 1 + word % 7;
    registration.rank = registration.incarnation + (word % 5 == 0 ? 3 : 0);
    if (word % 3 == 0) {
      core::Superseded superseded;
      if (word % 2 == 0) superseded.cancel = {1 + word % 7, core::Version{word % 5, {1, 1}}, registration.version};
      if (word % 4 != 0)
        superseded.eviction = {{word % 4, {1, 1}}, core::Version{word % 5, {1, 1}}, registration.version};
      record.superseded = std::make_shared<const core::Superseded>(superseded);
    }
    registration.payload = muster::model::Payload(std::to_string(word));
    registration.reported = static_cast<core::Status>(word % model::status_count);
    record.registration = registration;
  }
  if (random.permille(500)) {
    auto metadata_overrides = std::make_shared<core::MetadataOverrides>();
    for (const char* key : {"a", "b", "c"}) {
      if (random.permille(500)) continue;
      core::MetadataOverride entry{version_of(random), std::nullopt};
      if (entry.version.clock % 3 != 0)
        entry.value = std::to_string(entry.version.clock * 10 + entry.version.origin.node);
      (*metadata_overrides)[key] = entry;
    }
    if (!metadata_overrides->empty()) record.metadata_overrides = metadata_overrides;
  }
  if (random.permille(500)) {
    auto override_ = std::make_shared<core::Override>();
    override_->version = version_of(random);
    const std::uint64_t word = override_->version.clock * 10 + override_->version.origin.node;
    if (word % 4 != 0) override_->value = static_cast<core::Status>(word % model::status_count);
    override_->ends_with_cancel = word % 3 == 0;
    if (word % 4 == 0) override_->ends = core::Version{word % 6, {1, 1}};
    record.override_ = model::ShownOverride(*override_);
  }
  if (record.registration) {
    record.home.version = version_of(random);
    record.home.node = record.home.version.origin;
  }
  if (random.permille(300)) {
    auto unreachable = std::make_shared<core::Unreachable>();
    unreachable->version = version_of(random);
    unreachable->home = core::Version{unreachable->version.clock / 2, {1, 1}};
    if (!(unreachable->home < record.home.version)) record.unreachable = unreachable;
  }
  if (random.permille(500)) {
    auto tombstone = std::make_shared<core::Tombstone>();
    const core::Version version = version_of(random);
    const std::uint64_t word = version.clock * 10 + version.origin.node;
    if (word % 2 == 0) {
      tombstone->cancelled = version;
      tombstone->fenced = 1 + word % 7;
    } else {
      tombstone->evicted = version;
      tombstone->evicted_home = core::Version{word % 6, {1, 1}};
    }
    record.tombstone = tombstone;
  }
  if (random.permille(300)) {
    const core::Version version = version_of(random);
    record.extensions = std::make_shared<const model::Extensions>(
        model::Extensions{{random.permille(500) ? "x" : "y", {version, std::to_string(version.clock)}}});
  }
  core::drop_ended_metadata(record);
  return record;
}

std::string show(const core::Version& version) {
  return std::to_string(version.clock) + '.' + std::to_string(version.origin.node);
}

/// Returns a record as text. Two records are equal if their texts are equal.
std::string show(const core::Record& record) {
  std::string text;
  if (record.registration)
    text += "registration " + show(record.registration->version) + ' ' + std::string(*record.registration->payload) +
            ' ' + std::to_string(record.registration->incarnation) + ' ' + std::to_string(record.registration->rank) +
            ' ' + std::string(to_string(record.registration->reported));
  if (record.superseded) {
    const auto& [cancel, eviction] = *record.superseded;
    text += " over " + std::to_string(cancel.fenced) + ' ' + show(cancel.cancelled) + ' ' + show(cancel.version) + ' ' +
            show(eviction.evicted_home) + ' ' + show(eviction.evicted) + ' ' + show(eviction.version);
  }
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides)
      text += " metadata override " + key + '=' + entry.value.value_or("removed") + '@' + show(entry.version);
  if (record.extensions)
    for (const auto& [name, entry] : *record.extensions) text += " extension " + name + '@' + show(entry.version);
  if (record.override_)
    text += " override " + show(record.override_->version) + ' ' +
            (record.override_->value ? std::string(to_string(*record.override_->value)) : "removed");
  if (record.unreachable) text += " unreachable " + show(record.unreachable->version);
  text += " home " + show(record.home.version) + ' ' + std::to_string(record.home.node.node);
  if (record.tombstone)
    text += " tombstone " + show(record.tombstone->cancelled) + ' ' + std::to_string(record.tombstone->fenced) + ' ' +
            show(record.tombstone->evicted) + ' ' + show(record.tombstone->evicted_home);
  return text;
}

void expect_equal(const core::Record& left, const core::Record& right, const char* law) {
  if (show(left) != show(right))
    throw std::runtime_error(std::string(law) + ": " + show(left) + " | " + show(right) + '\n');
}

}  // namespace

TEST_CASE("merging records is commutative, associative and idempotent") {
  for_seeds(2000, [](std::uint64_t seed) {
    Random random(seed);
    const core::Record a = random_record(random), b = random_record(random), c = random_record(random);
    expect_equal(core::merge(a, a), a, "idempotent");
    expect_equal(core::merge(a, b), core::merge(b, a), "commutative");
    expect_equal(core::merge(core::merge(a, b), c), core::merge(a, core::merge(b, c)), "associative");
    expect_equal(core::merge(core::merge(a, b), b), core::merge(a, b), "absorbing");
  });
}

// Goal: a merge forgets no cancel or eviction. Method: if one copy removes a registration, the merged record must
// remove it too, unless the merged record has a registration or home that the tombstone had not seen.
TEST_CASE("a merged record keeps every fence") {
  for_seeds(2000, [](std::uint64_t seed) {
    Random random(seed);
    const core::Record a = random_record(random), b = random_record(random);
    const core::Record merged = core::merge(a, b);
    for (const core::Record* part : {&a, &b}) {
      if (!part->tombstone) continue;
      const core::Tombstone& kept = *merged.tombstone;
      if (kept.fenced < part->tombstone->fenced || kept.evicted_home < part->tombstone->evicted_home)
        throw std::runtime_error("a fence of " + show(*part) + " is not in " + show(merged) + '\n');
    }
  });
}

}  // namespace muster::sim
