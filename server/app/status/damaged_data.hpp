#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/app/cluster/notice_exchange.hpp"
#include "server/app/process/background.hpp"
#include "server/app/process/log.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/net/io/alarm.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// Raises an alert for damaged files in the data directory, until a peer has supplied their content or an operator has
/// removed them. Call every member on the registry loop.
class DamagedData final : public parts::Reporter {
 public:
  /// The references must outlive this object. `data_directory` may be empty. It blocks on the disk.
  DamagedData(boost::asio::io_context& loop, Log& log, const RegistryLoop& registry, const NoticeExchange& notices,
              std::string data_directory);

  std::vector<parts::Metric> metrics() const override;
  std::vector<peer::Fault> faults() const override;

 private:
  void review_later();
  void review();
  /// Whether each peer has supplied the data, as far as that is known.
  std::map<std::uint64_t, bool> judge_peers() const;

  Log& log_;
  const RegistryLoop& registry_;
  const NoticeExchange& notices_;
  const std::string data_directory_;
  std::vector<std::string> files_;
  std::uint64_t written_ms_ = 0;  ///< when the newest of them was last written
  net::Alarm alarm_;
  std::optional<Background> background_;  ///< only if there is damage
};

}  // namespace muster::app
