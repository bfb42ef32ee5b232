#pragma once

#include <nlohmann/json_fwd.hpp>

#include "muster/error.hpp"
#include "muster/registration.hpp"
#include "muster/service.hpp"
#include "muster/settings.hpp"

namespace muster::c {

/// Reads settings by their names in docs/clients.md. An unknown name is an error.
Result<Settings> settings_of(const nlohmann::json& document);

/// Reads the options of a service: `metadata` and `slow_start_ms`. An unknown name is an error.
Result<ServiceOptions> service_options_of(const nlohmann::json& document);

/// Reads a status as the registry writes it.
Result<Status> status_in(const std::string& text);

/// Reads an instance with the fields of the registry's API, and its service.
Result<NewInstance> instance_of(const nlohmann::json& document);

}  // namespace muster::c
