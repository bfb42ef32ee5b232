#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/app/events/event.hpp"
#include "server/store/event_file.hpp"

namespace muster::app {

/// Collects the events that match a query, from one store or from several in turn. It owns all that it has found, so
/// it may move to another thread.
class EventSearch {
 public:
  using Range = store::EventFile::Range;
  using Addresses = std::set<decltype(model::IpAddress::bytes)>;

  /// `last` is the number of the node's latest event.
  EventSearch(api::v1::EventQuery query, std::uint64_t last);

  const api::v1::EventQuery& query() const { return query_; }
  /// The numbers to offer, and in which order.
  const Range& range() const { return range_; }
  /// The part of range() that was not offered yet.
  const Range& unread() const { return unread_; }
  bool has_unread() const { return unread_.first <= unread_.last; }
  /// Notes that all up to this number has been offered, in the order of the search.
  void read_through(std::uint64_t number);
  /// Whether the query continues after a number that this node has not given yet.
  bool is_of_other_numbering() const { return is_of_other_numbering_; }

  /// Whether the addresses of the query's host name are still to be learned. That precedes the first offer.
  bool needs_hosts() const { return query_.host && !query_.host_address && !knows_hosts_; }
  /// Whether the event tells an address of that name.
  bool names_host(const Event& event) const;
  void learn_host(const Event& event);
  void learn_last_hosts(const Addresses& addresses);

  void offer(std::string_view event);
  void offer_block(std::string_view block);
  bool is_done() const { return found_.size() >= wanted_; }

  /// Returns a search for what this one lacks among the numbers below `number`. Give it to join() afterwards.
  EventSearch part_below(std::uint64_t number);
  void join(EventSearch part);

  /// In the order of the search. Going backwards, it has one more than the limit if there is an older page.
  const std::vector<std::string>& found() const { return found_; }
  /// Whether the query asks for the event, whatever its number is. It ignores what is attached to it.
  bool matches(const Event& event) const;

 private:
  bool passes(const Event& event) const;
  bool is_on_host(const Event& event, const std::string& host) const;

  api::v1::EventQuery query_;
  bool is_of_other_numbering_;
  Range range_, unread_;
  std::size_t wanted_;
  Addresses of_host_;
  bool knows_hosts_ = false;
  std::vector<std::string> found_;
};

}  // namespace muster::app
