// Goal: a snapshot has each record once, never changes, and copies only pages that are written. Method: the test keeps
// the pages while it changes a table, alone or through the records of a node.
#include "server/core/catalog/entry_table.hpp"

#include <catch2/catch.hpp>

#include "tests/unit/core/records_world.hpp"

namespace muster::core::test {

TEST_CASE("a value is copied only at the first write after it was shared") {
  CopyOnWrite<int> value;
  value.write() = 1;
  const auto shared = value.share();
  CHECK(shared.get() == &value.read());
  value.write() = 2;
  const int* const copy = &value.read();
  value.write() = 3;
  CHECK(&value.read() == copy);
  CHECK(*shared == 1);
}

TEST_CASE("shared pages of entries stay as they were, and free rows are used again") {
  EntryTable table;
  std::vector<EntryPtr> entries(2 * EntryPages::page_rows);
  for (EntryPtr& entry : entries) {
    entry = std::make_shared<Entry>();
    table.add(entry);
  }
  const EntryPages before = table.share();
  table.remove(1);
  table.set(2, entries[0]);
  const EntryPages after = table.share();
  CHECK(table.add(entries[1]) == 1);
  CHECK(before.list() == entries);
  CHECK(after.size == entries.size() - 1);
  CHECK(after.list().size() == after.size);
  CHECK(after.list().at(1) == entries[0]);
  CHECK(after.pages.at(1) == before.pages.at(1));
  CHECK(table.share().pages.size() == 2);
}

TEST_CASE("a record is among the live entries or the dead ones, until it is forgotten") {
  RecordsWorld world;
  const Catalog& catalog = world.records.catalog();
  Slot& slot = world.records.slot({"orders", "a"});
  CHECK(catalog.dead_entries().size == 0);
  for (int life = 0; life < 2; ++life) {
    world.add("a");
    world.add("a", "10.0.0.2");
    CHECK(catalog.live_entries().list() == std::vector<EntryPtr>{slot.entry});
    CHECK(catalog.dead_entries().list().empty());
    world.cancel(slot);
    CHECK(catalog.live_entries().list().empty());
    CHECK(catalog.dead_entries().list() == std::vector<EntryPtr>{slot.entry});
  }
  world.records.forget(slot);
  CHECK(catalog.dead_entries().list().empty());
}

}  // namespace muster::core::test
