#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "proto/eureka/batch.hpp"
#include "server/api/eureka/entry_out.hpp"
#include "server/core/node.hpp"
#include "server/parts/eureka_peers/backlog.hpp"
#include "server/parts/eureka_peers/shared_ids.hpp"

namespace muster::parts::eureka_peers {

/// One batch for a Java server. It has no sockets: it turns news into entries, and their results into further news.
class OutgoingBatch {
 public:
  /// The entries of one instance.
  struct Item {
    Waiting waiting;
    core::EntryPtr entry;   ///< as it was sent; null for a cancel
    std::size_t first = 0;  ///< the position of its first entry
    std::size_t size = 0;
  };

  /// What follows from the results for an item.
  struct Sequel {
    News news;               ///< to send next
    bool rejected = false;   ///< the server has refused an entry
    std::string_view newer;  ///< the server has this newer registration; it refers to the results
  };

  /// `node` and `shared_ids` must outlive this object.
  OutgoingBatch(const core::Node& node, const SharedIds& shared_ids, const api::eureka::Presentation& presentation)
      : node_(node), shared_ids_(shared_ids), writer_(presentation) {}

  /// Adds nothing if the news are out of date.
  void add(Waiting waiting);
  const std::vector<Item>& items() const { return items_; }
  std::size_t entries() const { return entries_; }
  std::size_t bytes() const { return text_.size(); }
  std::string body() const { return muster::eureka::write_batch(text_); }

  /// Precondition: there is one result for each entry.
  Sequel evaluate(const Item& item, std::span<const muster::eureka::BatchResult> results);

 private:
  void add_live(const core::InstanceState& state, News news);
  void append(const muster::eureka::BatchEntry& entry);
  News overtaken(const Item& item) const;

  const core::Node& node_;
  const SharedIds& shared_ids_;
  api::eureka::EntryWriter writer_;
  std::vector<Item> items_;
  std::string text_;
  std::size_t entries_ = 0;
};

}  // namespace muster::parts::eureka_peers
