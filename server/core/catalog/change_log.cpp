#include "server/core/catalog/change_log.hpp"

#include <algorithm>
#include <cassert>
#include <iterator>

namespace muster::core {

const ChangeLog::Logged* ChangeLog::find(std::uint64_t revision) const {
  if (changes_.empty() || revision < changes_.front().revision) return nullptr;
  // Revisions are consecutive, except for those that were dropped. So the change is at this index or before it.
  const std::uint64_t farthest = std::min<std::uint64_t>(revision - changes_.front().revision, changes_.size() - 1);
  if (changes_[farthest].revision == revision) return &changes_[farthest];
  const auto place =
      std::lower_bound(changes_.begin(), changes_.begin() + static_cast<std::ptrdiff_t>(farthest), revision,
                       [](const Logged& change, std::uint64_t wanted) { return change.revision < wanted; });
  return place->revision == revision ? &*place : nullptr;
}

ChangeLog::Logged* ChangeLog::find(std::uint64_t revision) {
  return const_cast<Logged*>(std::as_const(*this).find(revision));
}

void ChangeLog::append(Slot& slot, Cause cause, EntryPtr entry, Moment at, std::uint64_t revision) {
  assert(changes_.empty() || changes_.back().revision < revision);
  // Readers need only the latest content, so the replaced content is dropped.
  if (Logged* earlier = find(slot.change)) earlier->entry.reset();
  slot.change = revision;
  Service& service = *slot.service;
  if (service.changes.empty()) service.dropped = dropped_before(service);
  slot.service->changes.push_back(revision);
  changes_.push_back({{revision, cause, std::move(entry)}, at, slot.service});
}

ChangeLog::Logged ChangeLog::pop_oldest() {
  Logged oldest = std::move(changes_.front());
  changes_.pop_front();
  Service& service = *oldest.service;
  assert(!service.changes.empty() && service.changes.front() == oldest.revision);
  service.changes.pop_front();
  service.dropped = oldest.revision;
  if (service.changes.empty()) service.changes.shrink_to_fit();  // the service may have no instance left
  dropped_ = oldest.revision;
  return oldest;
}

std::vector<Service*> ChangeLog::pop_superseded() {
  std::vector<Service*> services;
  for (const Logged& change : changes_)
    if (!change.entry) services.push_back(change.service);
  std::sort(services.begin(), services.end());
  services.erase(std::unique(services.begin(), services.end()), services.end());
  std::erase_if(changes_, [](const Logged& change) { return !change.entry; });
  for (Service* service : services) {
    ChangeNumbers& numbers = service->changes;
    const auto gone =
        std::remove_if(numbers.begin(), numbers.end(), [this](std::uint64_t number) { return !has(number); });
    numbers.erase(gone, numbers.end());
  }
  std::erase_if(services, [](const Service* service) { return !service->changes.empty(); });
  return services;
}

std::vector<EntryPtr> ChangeLog::latest() const {
  std::vector<EntryPtr> out;
  for (const auto& change : changes_)
    if (change.entry) out.push_back(change.entry);
  return out;
}

std::optional<std::vector<ContentChange>> ChangeLog::since(const Service& service, std::uint64_t revision) const {
  if (revision < dropped_before(service)) return std::nullopt;
  std::vector<ContentChange> out;
  const auto& numbers = service.changes;
  for (auto number = std::upper_bound(numbers.begin(), numbers.end(), revision); number != numbers.end(); ++number)
    if (const Logged* change = find(*number); change->entry) out.push_back(*change);
  return out;
}

std::optional<std::vector<ContentChange>> ChangeLog::since(std::uint64_t revision) const {
  if (!reaches(revision)) return std::nullopt;
  std::vector<ContentChange> out;
  const auto first =
      std::upper_bound(changes_.begin(), changes_.end(), revision,
                       [](std::uint64_t known, const Logged& change) { return known < change.revision; });
  std::copy_if(first, changes_.end(), std::back_inserter(out), [](const Logged& change) { return change.entry; });
  return out;
}

std::optional<std::uint64_t> ChangeLog::first_from(Monotonic awake) const {
  const auto first = std::partition_point(changes_.begin(), changes_.end(),
                                          [awake](const Logged& change) { return change.at.awake < awake; });
  return first != changes_.end() ? std::optional(first->revision) : std::nullopt;
}

/// Returns the last revision of this service that may have been dropped. If it has no changes, it may be new here, and
/// an earlier service with its name may have had some.
std::uint64_t ChangeLog::dropped_before(const Service& service) const {
  return service.changes.empty() && service.dropped == 0 ? dropped_ : service.dropped;
}

}  // namespace muster::core
