#include "server/app/cluster/settings_comparison.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "server/net/peers/handshake.hpp"
#include "server/parts/interface/all_keys.hpp"

namespace muster::app {
namespace {

constexpr const char* tokens_name = "access.tokens_file";
/// Only a node with a tokens file sends this digest. Release 0.7.0 has another fingerprint under `tokens_name`.
constexpr const char* tokens_digest_name = "access.tokens_file.whole";

}  // namespace

void SettingsComparison::set_own(const config::Settings& settings, const api::Tokens* tokens) {
  values_.clear();
  if (tokens != nullptr) values_[tokens_digest_name] = tokens->fingerprint();
  values_["checks.ca_file"] = settings.checks.ca_file.empty() ? "" : "set";  // its path may differ
  for (const config::Key& key : parts::all_keys()) {
    if (key.in_cluster == config::InCluster::may_differ) continue;
    config::Value value = config::shown(key, key.read(settings));  // not even a digest of a password is sent
    if (auto* const list = std::get_if<config::Texts>(&value)) std::sort(list->begin(), list->end());
    values_[std::string(key.name)] = config::to_toml(value);
  }
  for (auto& [origin, peer] : peers_) update(peer);
}

void SettingsComparison::update(Peer& peer) const {
  peer::SettingDigests own;
  for (const auto& [name, value] : values_) {
    const peer::Code code = net::keyed_digest(peer.key, std::string(name).append("=").append(value));
    std::uint64_t& digest = own.digests[name];
    for (std::size_t i = 0; i < sizeof digest; ++i) digest = digest << 8 | code[i];
  }
  peer.sent = peer.sent && own == peer.own;
  peer.own = std::move(own);
}

void SettingsComparison::link_up(const model::Origin& peer, std::string address, const peer::Code& key) {
  Peer& added = peers_[peer] = Peer();
  added.address = std::move(address);
  added.key.assign(key.begin(), key.end());
  update(added);
}

void SettingsComparison::receive(const model::Origin& peer, peer::SettingDigests digests) {
  if (const auto found = peers_.find(peer); found != peers_.end()) found->second.received = std::move(digests);
}

std::map<model::Origin, peer::SettingDigests> SettingsComparison::take_unsent() {
  std::map<model::Origin, peer::SettingDigests> out;
  for (auto& [origin, peer] : peers_)
    if (!std::exchange(peer.sent, true)) out[origin] = peer.own;
  return out;
}

/// A setting that only one of the two versions knows does not count.
std::vector<std::string> SettingsComparison::differing(const Peer& peer) {
  if (!peer.received) return {};
  std::set<std::string> names;
  if (peer.own.digests.contains(tokens_digest_name) != peer.received->digests.contains(tokens_digest_name))
    names.insert(tokens_name);
  for (const auto& [name, digest] : peer.own.digests) {
    const auto other = peer.received->digests.find(name);
    if (other != peer.received->digests.end() && other->second != digest)
      names.insert(name == tokens_digest_name ? tokens_name : name);
  }
  return {names.begin(), names.end()};
}

std::map<model::Origin, std::vector<std::string>> SettingsComparison::differences() const {
  std::map<model::Origin, std::vector<std::string>> out;
  for (const auto& [origin, peer] : peers_)
    if (peer.received) out[origin] = differing(peer);
  return out;
}

std::vector<std::string> SettingsComparison::take_new_warnings(Time now) {
  std::vector<std::string> out;
  for (auto& [origin, peer] : peers_) {
    std::map<std::string, Time> since;
    std::string names;
    for (const std::string& name : differing(peer)) {
      const Time began = since[name] = peer.differing_since.try_emplace(name, now).first->second;
      if (now - began >= patience) names += (names.empty() ? "" : ",") + name;
    }
    peer.differing_since = std::move(since);
    std::string warning;
    if (!names.empty())
      warning = "settings differ node=" + peer.address + " settings=" + names +
                ": clients get other results there than here. Give all nodes the same values and tokens";
    if (!warning.empty() && warning != peer.warning) out.push_back(warning);
    peer.warning = std::move(warning);
  }
  return out;
}

std::vector<std::string> SettingsComparison::warnings() const {
  std::vector<std::string> out;
  for (const auto& [origin, peer] : peers_)
    if (!peer.warning.empty()) out.push_back(peer.warning);
  return out;
}

}  // namespace muster::app
