#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace muster::sync {

/// Resolves host names on threads of its own, since muster needs the IP address of an instance.
class HostNames {
 public:
  /// Gets a name and its lowest address, so that two processes agree; IPv4 comes first. Empty: it has none.
  using Found = std::function<void(const std::string& host, const std::string& ip)>;

  explicit HostNames(Found found);
  /// Does not wait for DNS. `found` is called no more.
  ~HostNames();
  HostNames(const HostNames&) = delete;
  HostNames& operator=(const HostNames&) = delete;

  /// `urgent` names go before those that are only checked again.
  void resolve(const std::vector<std::string>& hosts, bool urgent);

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace muster::sync
