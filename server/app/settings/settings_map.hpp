#pragma once

#include "config/settings.hpp"
#include "server/api/apis.hpp"
#include "server/core/base/settings.hpp"
#include "server/net/io/limits.hpp"

// Converts the configuration to the settings of each folder. Only `app` depends on `config`.
namespace muster::app {

std::vector<model::IpNetwork> networks(const std::vector<std::string>& texts);
core::Settings core_settings(const config::Settings& settings, model::Origin origin);
/// Returns the largest limits that the configuration allows. They apply to messages of peers and to snapshots, since
/// nodes with different limits must still have the same registry.
model::InstanceLimits widest_limits();
net::Limits net_limits(const config::Settings& settings);
api::FilterSettings filter_settings(const config::Settings& settings);
api::eureka::Settings eureka_settings(const config::Settings& settings);
api::v1::Settings v1_settings(const config::Settings& settings);
/// Combines the results of the three functions above.
api::Apis::Settings api_settings(const config::Settings& settings);
api::AccessSettings access_settings(const config::Settings& settings);

}  // namespace muster::app
