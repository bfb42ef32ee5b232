#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "server/core/values/check_run.hpp"
#include "server/net/checks/check_tls.hpp"

namespace muster::net {

/// Runs checks and resolves the names of checked instances. It has its own thread, so that TLS handshakes do not delay
/// heartbeats. Call every member on `loop`. Callbacks run there too, unless this object is destroyed before.
///
/// A check keeps nothing of the response but the status and a redirect.
class Checker {
 public:
  using Networks = std::shared_ptr<const std::vector<model::IpNetwork>>;

  /// `loop` must outlive this object.
  Checker(boost::asio::io_context& loop, std::function<void(core::Checked)> done);
  ~Checker();
  Checker(const Checker&) = delete;
  Checker& operator=(const Checker&) = delete;

  /// For the checks that are run from now on. `tls` must not be null.
  void set_tls(CheckTlsPtr tls);
  /// A check tries all addresses of its name that are within `allow`, and the first that accepts decides.
  void run(std::vector<core::CheckRun> runs, Networks allow);
  /// The result is empty if the name is unknown, or the name service does not respond in time.
  void resolve(std::string name, std::function<void(std::vector<model::IpAddress>)> done);

 private:
  class Worker;
  std::shared_ptr<Worker> worker_;
};

}  // namespace muster::net
