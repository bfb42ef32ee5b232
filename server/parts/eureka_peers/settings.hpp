#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "config/key_table.hpp"
#include "proto/eureka/service_url.hpp"

namespace muster::parts::eureka_peers {

struct Settings {
  std::vector<std::string> peers;
  std::string ca_file;
  std::chrono::seconds renewal_interval{30};
  std::size_t backlog = 100'000;
};

inline const char* refuse_peer(std::string_view text) {
  if (muster::eureka::parse_service_url(text)) return nullptr;
  return "must be a URL, such as \"http://10.0.0.5:8761/eureka/\", with USER:PASSWORD@ before the host if needed";
}

using config::cluster_wide, config::key, config::million, config::Reload;

inline constexpr config::Key keys[] = {
    cluster_wide(
        key<&Settings::peers>("eureka.peers", Reload::yes, {0, 16}, refuse_peer, config::Shown::urls_with_passwords)),
    key<&Settings::ca_file>("eureka.peer_ca_file", Reload::yes, {0, config::path_bytes}, config::refuse_control),
    cluster_wide(key<&Settings::renewal_interval>("eureka.peer_renewal_interval_s", Reload::yes, {1, 3600})),
    key<&Settings::backlog>("eureka.peer_backlog", Reload::yes, {1, 10 * million}),
};

}  // namespace muster::parts::eureka_peers
