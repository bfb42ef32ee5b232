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
  /// `last` is the number of the node's latest event.
  EventSearch(api::v1::EventQuery query, std::uint64_t last);

  const api::v1::EventQuery& query() const { return query_; }
  /// The numbers to offer, and in which order.
  const store::EventFile::Range& range() const { return range_; }
  /// Whether the query continues after a number that this node has not given yet.
  bool is_of_other_numbering() const { return is_of_other_numbering_; }

  /// Whether all events must pass learn_host() before the first is offered.
  bool needs_hosts() const { return query_.host && !query_.host_address; }
  void learn_host(const Event& event);

  void offer(std::string_view event);
  void offer_block(std::string_view block);
  bool is_done() const { return found_.size() >= query_.limit + (range_.backwards ? 1 : 0); }

  /// Returns a search for what this one lacks among the numbers below `number`. Give it to join_older() afterwards.
  EventSearch older_than(std::uint64_t number) const;
  void join_older(EventSearch older);

  /// In the order of the search. Going backwards, it has one more than the limit if there is an older page.
  const std::vector<std::string>& found() const { return found_; }

 private:
  bool passes(const Event& event) const;
  bool is_on_host(const Event& event, const std::string& host) const;

  api::v1::EventQuery query_;
  bool is_of_other_numbering_;
  store::EventFile::Range range_;
  std::set<decltype(model::IpAddress::bytes)> of_host_;
  std::vector<std::string> found_;
};

}  // namespace muster::app
