#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/settings.hpp"
#include "proto/peer/hello.hpp"
#include "server/api/access/tokens.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// Finds the settings that should be the same on all nodes, but differ between this node and a linked one. The tokens
/// count as the setting `access.tokens_file`. Nodes exchange digests that are made with the key of their link, so
/// nobody without the secret can test a guess. Sends nothing itself; the caller passes the time.
class SettingsComparison final : public parts::Reporter {
 public:
  using Time = std::chrono::steady_clock::time_point;
  /// A difference gets a warning once it has lasted this long. A file does not reach all nodes at the same moment.
  static constexpr std::chrono::seconds patience{30};

  /// Sets what this node uses. `tokens` is null if it has no tokens file.
  void set_own(const config::Settings& settings, const api::Tokens* tokens);

  /// `address` names the peer in warnings.
  void link_up(const model::Origin& peer, std::string address, const peer::Code& key);
  void link_down(const model::Origin& peer) { peers_.erase(peer); }
  void receive(const model::Origin& peer, peer::SettingDigests digests);
  /// Returns the digests that each peer has yet to get.
  std::map<model::Origin, peer::SettingDigests> take_unsent();

  /// The names of the settings that differ, for each peer that has sent its digests.
  std::map<model::Origin, std::vector<std::string>> differences() const;
  /// Call it often. Returns the warnings that have become due, each once.
  std::vector<std::string> take_new_warnings(Time now);
  /// The warnings that are due and still true.
  std::vector<std::string> warnings() const override;

 private:
  struct Peer {
    std::string address;
    std::string key;
    peer::SettingDigests own;
    bool sent = false;
    std::optional<peer::SettingDigests> received;
    std::map<std::string, Time> differing_since;
    std::string warning;
  };

  void update(Peer& peer) const;
  static std::vector<std::string> differing(const Peer& peer);

  std::map<std::string, std::string> values_;
  std::map<model::Origin, Peer> peers_;
};

}  // namespace muster::app
