#include "server/core/catalog/entry_table.hpp"

namespace muster::core {

std::vector<EntryPtr> EntryPages::list() const {
  std::vector<EntryPtr> out;
  out.reserve(size);
  for_each([&](const EntryPtr& entry) { out.push_back(entry); });
  return out;
}

/// Entries lie all over the heap. Without this, a reader of all of them mostly waits for one cache miss after another.
void EntryPages::prefetch(const Page& page) {
  for (const EntryPtr& entry : page) {
    if (!entry) continue;
    __builtin_prefetch(&entry->service);
    __builtin_prefetch(&entry->record.registration);
    __builtin_prefetch(&entry->record.metadata_overrides);
    __builtin_prefetch(&entry->record.home.node);
    __builtin_prefetch(&entry->record.extensions);
  }
  for (const EntryPtr& entry : page) {
    if (!entry) continue;
    __builtin_prefetch(entry->service.get());
    __builtin_prefetch(entry->id.data());
    if (const auto& registration = entry->record.registration) __builtin_prefetch(registration->payload.data());
  }
}

EntryTable::Row EntryTable::add(EntryPtr entry) {
  Row row = rows_;
  if (free_rows_.empty()) {
    if (rows_++ % EntryPages::page_rows == 0) pages_.emplace_back();
  } else {
    row = free_rows_.back();
    free_rows_.pop_back();
  }
  set(row, std::move(entry));
  return row;
}

void EntryTable::remove(Row row) {
  set(row, nullptr);
  free_rows_.push_back(row);
}

EntryPages EntryTable::share() const {
  EntryPages out;
  out.size = rows_ - free_rows_.size();
  out.pages.reserve(pages_.size());
  for (const auto& page : pages_) out.pages.push_back(page.share());
  return out;
}

}  // namespace muster::core
