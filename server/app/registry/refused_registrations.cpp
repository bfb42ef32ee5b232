#include "server/app/registry/refused_registrations.hpp"

#include <algorithm>
#include <utility>

#include "proto/model/payload.hpp"
#include "proto/model/sorting.hpp"
#include "proto/model/utf8.hpp"

namespace muster::app {
namespace {

std::string_view kept_part(std::string_view text) {
  return model::utf8_prefix(text, RefusedRegistrations::text_bytes_max);
}

bool is_registration(const core::Change& change) {
  if (!change.new_status || !change.entry || !change.entry->record.registration) return false;
  if (!change.earlier || !change.earlier->record.registration) return true;
  const core::Registration& before = *change.earlier->record.registration;
  const core::Registration& now = *change.entry->record.registration;
  return before.incarnation != now.incarnation || *before.payload != *now.payload;
}

}  // namespace

void RefusedRegistrations::note(const core::Caller& caller, const core::Key& key, const api::SettingRefusal& refusal,
                                core::Monotonic now) {
  peer::RefusalNotice notice{
      std::string(kept_part(key.service)),     std::string(kept_part(key.id)), caller.address,
      std::string(kept_part(caller.identity)), std::string(refusal.setting),   std::string(kept_part(refusal.reason))};
  if (const auto service = by_service_.find(notice.service); service != by_service_.end()) {
    for (Row& row : service->second) {
      if (row.notice.id != notice.id || row.notice.address != notice.address) continue;
      if (row.notice != notice) ++revision_;
      row.notice = std::move(notice);
      row.last = now;
      return;
    }
  }
  if (size_ == peer::refusals_max) make_room();
  ++size_, ++revision_, ++counts_[notice.address];
  std::vector<Row>& rows = by_service_[notice.service];
  rows.push_back({std::move(notice), now, now});
}

void RefusedRegistrations::note(const core::Caller& caller, const core::Key& key, const core::Outcome& outcome,
                                core::Monotonic now) {
  if (outcome.result == core::Result::check_refused && outcome.check_refusal == core::CheckRefusal::not_allowed)
    return note(caller, key, {"checks.allow", "the nodes may not check " + outcome.limit}, now);
  if (outcome.result != core::Result::limit_reached || outcome.limit.empty()) return;
  note(caller, key, {outcome.limit, "the registry had no room for it"}, now);
}

void RefusedRegistrations::accepted(const core::Key& key, std::string_view caller_address) {
  const std::string_view id = kept_part(key.id);
  if (const auto service = by_service_.find(kept_part(key.service)); service != by_service_.end())
    erase(service, [&](const Row& row) {
      return row.notice.id.empty() ? row.notice.address == caller_address : row.notice.id == id;
    });
  if (const auto unnamed = by_service_.find(std::string_view()); unnamed != by_service_.end())
    erase(unnamed, [&](const Row& row) { return row.notice.address == caller_address; });
}

/// A peer does not tell who has registered an instance. Most programs register their own address.
void RefusedRegistrations::follow(const core::Change& change) {
  if (is_registration(change))
    accepted(change.entry->key(), model::addresses_in(*change.entry->record.registration->payload).address);
}

void RefusedRegistrations::forget_old(core::Monotonic now) {
  for (auto service = by_service_.begin(); service != by_service_.end();)
    erase(service++, [now](const Row& row) { return now - row.last >= kept_for; });
}

std::vector<peer::RefusalNotice> RefusedRegistrations::list(core::Monotonic now) const {
  std::vector<const Row*> rows;
  for (const auto& [service, of_service] : by_service_)
    for (const Row& row : of_service) rows.push_back(&row);
  model::stable_sort(rows, std::ranges::greater(), &Row::first);
  std::vector<peer::RefusalNotice> out;
  out.reserve(rows.size());
  for (const Row* row : rows)
    out.emplace_back(row->notice).age_ms = std::chrono::floor<std::chrono::milliseconds>(now - row->first).count();
  return out;
}

void RefusedRegistrations::make_room() {
  const std::size_t most =
      std::ranges::max_element(counts_, {}, [](const auto& count) { return count.second; })->second;
  auto its_service = by_service_.end();
  const Row* oldest = nullptr;
  for (auto service = by_service_.begin(); service != by_service_.end(); ++service) {
    for (const Row& row : service->second) {
      if ((oldest != nullptr && row.last >= oldest->last) || counts_.at(row.notice.address) != most) continue;
      oldest = &row;
      its_service = service;
    }
  }
  if (oldest == nullptr) return;
  erase(its_service, [id = oldest->notice.id, address = oldest->notice.address](const Row& row) {
    return row.notice.id == id && row.notice.address == address;
  });
}

void RefusedRegistrations::erase(Table::iterator service, const Selects& selects) {
  std::erase_if(service->second, [&](const Row& row) {
    if (!selects(row)) return false;
    --size_, ++revision_;
    if (--counts_.at(row.notice.address) == 0) counts_.erase(row.notice.address);
    return true;
  });
  if (service->second.empty()) by_service_.erase(service);
}

}  // namespace muster::app
