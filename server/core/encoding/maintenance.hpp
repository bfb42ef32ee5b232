#pragma once

#include <string>

#include "server/core/base/record.hpp"

namespace muster::core {

/// The maintenance that was requested for an instance, for its host, or for both. It is stored as the drain without an
/// owner. The reason of that has both reasons, and a remark to its author has the rest: "deploy (since
/// 1798750000123/0)".
struct Maintenance {
  struct Request {
    std::string reason = {};  ///< empty if there is no such maintenance
    VersionMs since_ms = 0;   ///< 0 if it begins with the next write

    explicit operator bool() const { return !reason.empty(); }
    bool operator==(const Request&) const = default;
  };

  Request of_host = {}, of_instance = {};
  std::string by = {};  ///< of the host's maintenance, if there is one
  /// For which host `of_host` was requested. A team can move its instance to another host by changing metadata, and
  /// must not take an operator's maintenance along. Empty if the id of the instance names the host.
  std::string host = {};

  static Maintenance of(const Record& record);
  /// Returns the drain for the instance with this key, without a version. Precondition: there is a maintenance.
  Override as_drain(const Key& key) const;
  std::string host_for(const Key& key) const { return host.empty() ? host_in_id(key) : host; }
  static std::string host_in_id(const Key& key) { return key.id.substr(key.id.rfind('@') + 1); }

  explicit operator bool() const { return of_host || of_instance; }
  bool operator==(const Maintenance&) const = default;
};

}  // namespace muster::core
