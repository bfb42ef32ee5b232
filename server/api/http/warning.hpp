#pragma once

#include <string>
#include <string_view>

#include "server/api/http/http.hpp"
#include "server/core/values/command.hpp"

namespace muster::api {

/// Warns that a name with a comma found nothing. The text ends with `advice`. It is empty if the name has no comma.
std::string comma_warning(std::string_view what, std::string_view name, std::string_view advice);

/// See core::Outcome::not_stored.
inline constexpr std::string_view not_stored_warning =
    "The change is in effect, but so far not on any disk, so a crash may undo it. `muster status` names the cause.";

/// Adds the header `Muster-Warning`, unless the warning is empty.
void add_warning(Response& response, std::string_view warning);

/// The warning for the key of an instance that is not registered. Empty if it has no comma.
std::string comma_warning(const core::Key& key);

}  // namespace muster::api
