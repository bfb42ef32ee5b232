#pragma once

#include <string>

#include "server/api/consul/listed.hpp"
#include "server/core/values/command.hpp"

namespace muster::api::consul {

inline std::string host_in_id(const core::Key& key) {
  return key.id.substr(key.id.rfind('@') + 1);
}

/// The maintenance of an instance, with the times at which its two kinds were requested.
///
/// The drain is also written when an instance inherits the maintenance of its host, and when the other kind begins or
/// ends. Such a write must not count as a new request. So it keeps the earlier times in a remark to its author, such as
/// "deploy (since 1798750000123/0)", which all releases store and pass on.
///
/// A team can move its instance to another host by changing metadata, and must not take an operator's maintenance
/// along. So with tokens, the remark ends with " at HOST", unless the instance's id names the host that has asked.
struct DatedMaintenance {
  struct Part {
    std::string reason = {};         ///< with its prefix; empty if there is no such maintenance
    core::Incarnation since_ms = 0;  ///< on the scale of versions; 0 if it begins with the next write

    explicit operator bool() const { return !reason.empty(); }
    bool operator==(const Part&) const = default;
  };

  Part of_host = {}, of_service = {};
  std::string by = {};    ///< without the remark; that of the host's maintenance, if there is one
  std::string host = {};  ///< for which `of_host` was requested; see host_for()

  static DatedMaintenance of(const core::Record& record);

  explicit operator bool() const { return of_host || of_service; }
  bool operator==(const DatedMaintenance&) const = default;

  /// The host whose maintenance this is, if it was read from the record of `key`.
  std::string host_for(const core::Key& key) const { return host.empty() ? host_in_id(key) : host; }

  /// Precondition: there is a maintenance.
  core::SetOverride drain(const core::Key& key) const;
  /// Returns the drain, or its removal if there is no maintenance. See core::ClearOverride for `ended_prefix`.
  core::Command write(const core::Key& key, std::string_view ended_prefix = host_maintenance_prefix) const;
};

}  // namespace muster::api::consul
