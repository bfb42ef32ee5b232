#include <catch2/catch.hpp>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "server/core/encoding/dated_writes.hpp"
#include "server/core/merge/check_parts.hpp"
#include "server/core/merge/corrections.hpp"
#include "server/core/merge/new_registration.hpp"
#include "server/core/merge/patches.hpp"
#include "server/core/values/checked_record.hpp"
#include "tests/sim/random.hpp"
#include "tests/sim/seeds.hpp"

// Goal: for each part of a record, the last write counts, however often and in whatever order the copies merge.
// Method: three nodes write to one checked instance. In between, they get any copy that any node has ever had. At the
// end they must stop correcting, and show what the same writes give in a plain map.
namespace muster::sim::parts_merge {
namespace {

using core::Draft;
using core::Record;
using Facts = std::map<std::string, std::string>;

struct NoKnowledge final : core::LocalKnowledge {
  bool has_had(const core::Version&) const override { return false; }
  bool may_have_forgotten(const core::Version&) const override { return false; }
  std::optional<model::Origin> renewing_at(const Record&) const override { return {}; }
  bool has_renewed_since_forgotten() const override { return false; }
  void count_lease_taken_back() override {}
  bool passed_before_removal(const core::Version&) const override { return false; }
  bool apply_later_reports(Record&) const override { return false; }
  bool fails_only_behind_partition(const Record&) const override { return false; }
};

model::Check ttl(const std::string& id, const std::string& name = {}) {
  return {.kind = model::CheckKind::ttl, .id = id, .name = name};
}

/// One write, with a `text` that no other has. Each kind also enters what it means into `facts`.
struct Write {
  Draft& record;
  Facts& facts;
  Random& random;
  std::string text;
  std::string key = random.permille(500) ? "a" : "b";

  void erase_all(std::string_view prefix) {
    std::erase_if(facts, [&](const auto& item) { return item.first.starts_with(prefix); });
  }

  void drain() {
    const std::string owner = random.permille(300) ? "" : key;
    const bool sets = random.permille(600);
    // A node that has never seen an owner's drain remembers the end of all drains only until the next override. That is
    // a known limit: see "Owners" in server/core/README.md.
    const bool of_all = !sets && owner.empty() && random.permille(500) && core::has_drain_ledger(record);
    const core::Override set{.value = core::Status::out_of_service, .reason = text};
    record.set_override(sets ? set : core::removal_of_drain("operator", of_all), record.next_version(), owner);
    facts["drain " + owner] = sets ? text : "";
    if (of_all) erase_all("drain ");
  }

  void patch() {
    const core::Version version = record.next_version();
    if (random.permille(400)) {
      const bool of_all = random.permille(300);
      core::log_undo(record, of_all ? std::set<std::string>() : std::set{key}, version);
      return erase_all(of_all ? "patch " : "patch " + key);
    }
    auto entries = record.metadata_overrides ? *record.metadata_overrides : core::MetadataOverrides();
    entries[key] = {version, facts["patch " + key] = text};
    record.metadata_overrides = std::make_shared<const core::MetadataOverrides>(entries);
    core::log_patches(record, version, /*heritable=*/false);
  }

  void check() {
    const bool adds = random.permille(600);
    core::Register command{.payload =
                               model::with_checks(*record.registration->payload, {ttl(adds ? key : "other", text)})};
    command.check_edit = std::make_shared<const core::CheckEdit>(core::CheckEdit{{key}, /*only_checks=*/true});
    core::edit_named_checks(record, command, record.next_version());
    facts["check " + key] = adds ? text : "";
  }

  void result() {
    const Record before = record;  // NOLINT(cppcoreguidelines-slicing): only the record is wanted
    std::vector<model::Check> checks = core::checks_of(record);
    std::ranges::find(checks, "fixed-" + key, &model::Check::id)->note = facts["result fixed-" + key] = text;
    core::set_checks(record, checks);
    core::rewrite_registration(record, before, record.next_version());
  }

  void status() {
    const core::Status status = key == "a" ? core::Status::up : core::Status::starting;
    core::set_status_of_checked(record, status, record.next_version());
    facts["status"] = to_string(status);
  }

  /// As through Consul's API, it keeps the checks that its node knows.
  void registration() {
    const Record before = record;  // NOLINT(cppcoreguidelines-slicing): only the record is wanted
    model::Instance instance;
    instance.metadata = {{"a", facts["registered"] = text}};
    instance.checks = before.registration ? core::checks_of(before) : std::vector{ttl("fixed-a"), ttl("fixed-b")};
    core::Register command;
    if (before.registration) command.check_edit = std::make_shared<const core::CheckEdit>();
    record.registration = {record.next_version(), 1, 1, model::pack(instance), core::Status::up, model::endless_lease};
    core::date_and_log_checks(record, before, command);
    core::adapt_patches(record, before, command);
    facts["status"] = "UP";
  }
};

std::string text_of(const Facts& facts) {
  std::string out;
  for (const auto& [name, value] : facts)
    if (!value.empty()) out.append(name).append("=").append(value).append("; ");
  return out;
}

Facts facts_of(const Record& record) {
  model::PayloadView payload;
  model::unpack(*record.registration->payload, payload);
  Facts out;
  out["registered"] = payload.metadata.at(0).second;
  out["status"] = to_string(record.registration->reported);
  for (const auto& [owner, drain] : core::overrides_by_owner(record)) out["drain " + owner] = drain.reason;
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides)
      if (entry.value != core::registered_value(payload, key)) out["patch " + key] = entry.value.value_or("removed");
  for (const model::Check& check : payload.checks.all()) {
    out["check " + check.id] = check.name;
    out["result " + check.id] = check.note;
  }
  return out;
}

using Kinds = std::vector<void (Write::*)()>;

class History {
 public:
  History(std::uint64_t seed, const Kinds& kinds) : random_(seed) {
    write(0, &Write::registration);
    records_[1] = records_[2] = records_[0];
    for (int step = 0; step < 20; ++step) {
      const std::size_t node = random_.below(records_.size());
      if (random_.permille(450))
        write(node, kinds[random_.below(kinds.size())]);
      else
        receive(node, copies_[random_.below(copies_.size())]);
    }
  }

  void judge() {
    for (std::size_t turn = 0; turn < 9; ++turn) receive((turn + 1) % 3, records_.at(turn % 3));
    const Record agreed = records_[0];
    for (const Record& copy : std::exchange(copies_, {})) receive(0, copy);
    for (const Record& record : records_) {
      if (text_of(facts_of(record)) != text_of(facts_))
        throw std::runtime_error(text_of(facts_of(record)) + "should be " + text_of(facts_) + '\n');
      if (!core::same_content(record, agreed)) throw std::runtime_error("the nodes differ\n");
    }
    if (!core::same_writes(records_[1], records_[2])) throw std::runtime_error("the corrections do not end\n");
  }

 private:
  void write(std::size_t node, Kinds::value_type kind) {
    records_.at(node) = Draft::edit(records_.at(node), {clocks_.at(node), ++now_ms_}, [&](Draft& record) {
      std::invoke(kind, Write{record, facts_, random_, std::to_string(now_ms_)});
    });
    copies_.push_back(records_.at(node));
  }

  void receive(std::size_t node, const Record& copy) {
    const core::VersionSource versions{clocks_.at(node), ++now_ms_};
    NoKnowledge local;
    Record& own = records_.at(node);
    own = core::corrected(Draft::merge_with_drains(own, copy, versions), own, local, versions);
    copies_.push_back(own);
  }

  Random random_;
  core::WallMs now_ms_ = 1000;
  std::array<core::HybridClock, 3> clocks_{core::HybridClock({1, 1}), core::HybridClock({2, 1}),
                                           core::HybridClock({3, 1})};
  std::array<Record, 3> records_;
  std::vector<Record> copies_;
  Facts facts_;
};

void judge_histories(const Kinds& kinds) {
  CHECK(for_seeds(300, [&](std::uint64_t seed) { History(seed, kinds).judge(); }) > 0);
}

}  // namespace

TEST_CASE("parts: drains merge in any order") {
  judge_histories({&Write::drain});
}

TEST_CASE("parts: patches merge in any order") {
  judge_histories({&Write::patch, &Write::patch, &Write::registration});
}

TEST_CASE("parts: checks merge in any order") {
  judge_histories({&Write::check, &Write::check, &Write::registration});
}

TEST_CASE("parts: results merge in any order") {
  judge_histories({&Write::result, &Write::result, &Write::registration});
}

TEST_CASE("parts: statuses merge in any order") {
  judge_histories({&Write::status, &Write::status, &Write::registration});
}

TEST_CASE("parts: all of them merge in any order") {
  judge_histories({&Write::drain, &Write::patch, &Write::check, &Write::result, &Write::status, &Write::registration});
}

}  // namespace muster::sim::parts_merge
