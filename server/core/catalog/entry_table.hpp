#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "server/core/base/copy_on_write.hpp"
#include "server/core/values/view.hpp"

namespace muster::core {

/// The entries of an EntryTable at one moment, in no particular order. Immutable, for any thread.
struct EntryPages {
  static constexpr std::size_t page_rows = 256;
  using Page = std::array<EntryPtr, page_rows>;  ///< free rows are null

  std::vector<std::shared_ptr<const Page>> pages;
  std::size_t size = 0;

  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const auto& page : pages) {
      prefetch(*page);
      for (const EntryPtr& entry : *page)
        if (entry) visit(entry);
    }
  }
  std::vector<EntryPtr> list() const;
  /// Call it before reading the entries of a page.
  static void prefetch(const Page& page);
};

/// Keeps entries so that a snapshot or a peer can take all of them without holding up the loop. It takes only a pointer
/// to each page, and later writes copy the pages one by one.
class EntryTable {
 public:
  using Row = std::uint32_t;

  Row add(EntryPtr entry);
  void set(Row row, EntryPtr entry) {
    pages_[row / EntryPages::page_rows].write()[row % EntryPages::page_rows] = std::move(entry);
  }
  void remove(Row row);
  EntryPages share() const;

 private:
  std::vector<CopyOnWrite<EntryPages::Page>> pages_;
  std::vector<Row> free_rows_;
  Row rows_ = 0;  ///< with the free ones
};

}  // namespace muster::core
