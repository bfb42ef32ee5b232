#pragma once

#include <string>
#include <string_view>

// Nacos and Dubbo make service names with `@` and `:`, which DNS and many of Consul's tools cannot ask for. Such a
// service has a second name. All arguments are results of service_key().
namespace muster::model {

/// Whether the name is anything but words of ASCII letters, digits, `-` and `_`, with single dots between them.
bool is_odd_name(std::string_view key);

/// One DNS label: the letters and digits of the name, and a hash of it. It depends on nothing else. Users write it into
/// their settings, so it must never change.
std::string alias_of(std::string_view key);

/// Whether alias_of() could have returned this name.
bool has_form_of_alias(std::string_view key);

}  // namespace muster::model
