#include "server/app/events/audit_access.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "server/app/process/clock.hpp"
#include "server/store/read_errors.hpp"

namespace muster::app {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(AuditedToken, identity, token, roles, expires_ms, networks)

namespace {

AuditedToken audited_token(const api::Identity& line) {
  // More digits of the hash would let a reader of the log test guesses of a token that somebody has chosen by hand.
  constexpr std::size_t shown_digits = 4;
  const bool is_certificate = line.proof.starts_with("cert:");
  const std::vector<std::string> roles = line.roles.texts();
  const std::set<std::string> sorted(roles.begin(), roles.end());
  return {.identity = line.name,
          .token = is_certificate ? line.proof : line.proof.substr(line.proof.find(':') + 1, shown_digits),
          .roles = {sorted.begin(), sorted.end()},
          .expires_ms = line.limits.expires_ms.value_or(0),
          .networks = line.limits.network_texts()};
}

}  // namespace

AccessAudit::AccessAudit(Audit& audit, const std::string& data_directory, std::uint64_t own_node)
    : audit_(audit), path_(data_directory.empty() ? "" : data_directory + "/audited-access"), own_node_(own_node) {
  if (!path_.empty()) read_file();
}

/// A file that is missing or damaged only makes the log repeat what it has.
void AccessAudit::read_file() {
  try {
    const auto saved = nlohmann::json::parse(store::read_patiently(path_, SIZE_MAX).text);
    nodes_ = saved.at("nodes").get<std::deque<std::string>>();
    tokens_ = saved.at("tokens").get<TokensByKey>();
  } catch (const nlohmann::json::exception&) {
    nodes_.clear();
  }
}

void AccessAudit::save() {
  if (path_.empty()) return;
  nlohmann::json saved;
  saved["nodes"] = nodes_;
  if (tokens_) saved["tokens"] = *tokens_;
  audit_.save_after_lines(path_, saved.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

void AccessAudit::note_tokens(const api::Tokens* tokens) {
  TokensByKey present;
  if (tokens != nullptr)
    for (const auto& [proof, line] : tokens->by_proof()) present.emplace(api::token_hash(proof), audited_token(line));
  const bool at_start = std::exchange(is_starting_, false);
  if (tokens_ == present) return;
  const bool knows_earlier = tokens_.has_value();
  TokensByKey earlier = std::exchange(tokens_, present).value_or(TokensByKey());
  const auto add = [&](std::string_view action, const AuditedToken& token, const AuditedToken* before = nullptr) {
    audit_.add_always(token_line(action, token, before, at_start, own_node_, Clock::wall_ms()));
  };
  for (const auto& [key, token] : present) {
    const auto before = earlier.extract(key);
    if (!before)
      add(knows_earlier ? "added" : "found", token);
    else if (before.mapped() != token)
      add("changed", token, &before.mapped());
  }
  for (const auto& [key, token] : earlier) add("removed", token);
  save();
}

void AccessAudit::note_link(const net::PeerInfo& peer) {
  const std::string key = model::node_name(peer.origin.node) + " " + peer.client + " " + peer.address;
  if (std::ranges::count(nodes_, key) > 0) return;
  if (!audit_.add(peer_line("linked", peer, own_node_, Clock::wall_ms()))) return;
  nodes_.push_back(key);
  if (nodes_.size() > nodes_max) nodes_.pop_front();
  save();
}

void AccessAudit::note_barred(const net::PeerInfo& peer) {
  if (barred_.allow(peer.client, barred_per_minute, std::chrono::minutes(1), Clock::monotonic()))
    audit_.add_refusal(peer_line("refused", peer, own_node_, Clock::wall_ms()));
  else
    audit_.drop_line();
}

}  // namespace muster::app
