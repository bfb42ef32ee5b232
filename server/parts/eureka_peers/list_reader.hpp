#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "server/net/io/alarm.hpp"
#include "server/parts/eureka_peers/connection.hpp"

namespace muster::parts::eureka_peers {

/// Reads the list of one Java server. The first list with instances is copied: its unknown instances are registered
/// here. Later ones are only compared, since Java lists dead instances for minutes.
class ListReader {
 public:
  /// The references must outlive this object. `finished` is called after each try.
  ListReader(const Surroundings& surroundings, const ServiceUrl& url, const api::eureka::JavaServers& servers,
             std::function<void()> finished);

  /// Reads the list if it is time to.
  void read_if_due();
  /// The server sends its instances by itself, or is gone. So its list is not needed for a while.
  void postpone();
  Connection& connection() { return connection_; }

  bool is_reading() const { return reading_; }
  bool has_copied() const { return copied_; }
  bool has_had_instances() const { return had_instances_; }
  /// Why the last try failed. Empty if it did not.
  const std::string& problem() const { return problem_; }
  /// The instances of the last list that do not renew here.
  std::size_t only_there() const { return only_there_; }
  /// One of them, as `service/id`.
  const std::string& example() const { return example_; }

 private:
  struct List;

  void on_response(http::Response response);
  void take_some();
  bool copy_if_unknown(core::Register command);
  bool is_only_there(const core::Register& listed) const;
  void log_copy(const List& list) const;
  core::Monotonic after_intervals(unsigned count) const;
  void finish(std::string problem);

  const Surroundings& surroundings_;
  const ServiceUrl& url_;
  const api::eureka::JavaServers& servers_;
  const std::function<void()> finished_;
  Connection connection_;
  net::Alarm alarm_;
  std::shared_ptr<List> list_;
  bool reading_ = false;
  bool copied_ = false;
  bool had_instances_ = false;
  core::Monotonic due_{0};
  std::string problem_;
  std::size_t only_there_ = 0;
  std::string example_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace muster::parts::eureka_peers
