#pragma once

#include "config/settings.hpp"
#include "server/api/nacos/settings.hpp"
#include "server/parts/interface/part.hpp"

namespace muster::parts::nacos {

api::nacos::Settings api_settings(const config::Settings& settings);

/// Serves the API of Nacos on two ports of its own, if `nacos.listen` is set.
PartKind part_kind();

}  // namespace muster::parts::nacos
