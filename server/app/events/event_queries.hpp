#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "server/app/events/event_ring.hpp"

namespace muster::app {

class EventArchive;

/// Leads searches through the ring and the file. The file is read in short steps, and the readers take turns, so that
/// many or long queries of one reader hardly delay another. Call every member on the registry loop.
class EventQueries {
 public:
  using Registry = std::function<core::RegistryViewPtr()>;
  using Done = std::function<void(const EventSearch& search, bool partial)>;

  /// `archive` may be null. It and `ring` must outlive this object.
  EventQueries(boost::asio::io_context& loop, const EventRing& ring, EventArchive* archive, Registry registry);

  /// Calls `done` within a second, if need be with a partial page.
  void begin(EventSearch search, const Done& done);
  /// Forgets the open searches, without a response.
  void drop() { waiting_.clear(); }
  /// How far back searches reach.
  store::EventReach reach() const;

 private:
  struct Open;

  bool has_older_in_file() const;
  bool completes_in_memory(EventSearch& search) const;
  void give_up(EventSearch& search, const Done& done) const;
  void remove(const std::shared_ptr<Open>& open);
  void take_turn();

  boost::asio::io_context& loop_;
  const EventRing& ring_;
  EventArchive* archive_;
  Registry registry_;
  std::map<std::string, std::deque<std::shared_ptr<Open>>> waiting_;  ///< by reader; no queue is empty
  std::string last_reader_;                                           ///< whose turn it was
  bool is_reading_ = false;
};

}  // namespace muster::app
