#pragma once

#include <string>

#include "server/core/values/command.hpp"

namespace muster::api {

/// Why a registration with a check was refused, and what to do: a sentence without a capital and a full stop.
inline std::string check_refusal_text(const core::Outcome& outcome) {
  const std::string& subject = outcome.limit;
  switch (outcome.check_refusal) {
    case core::CheckRefusal::not_allowed:
      return "the nodes may not connect to " + subject +
             "; an operator can add its network to checks.allow, where loopback and link-local addresses need an entry "
             "of their own";
    case core::CheckRefusal::unknown_name:
      return "the node cannot resolve " + subject + "; correct the name, or give the address";
    case core::CheckRefusal::earlier_release:
      return "node " + subject + " runs a release without checks of this kind; upgrade it first";
    case core::CheckRefusal::not_saved:
      break;
  }
  return "the node cannot save checked instances, and no peer can, so the change would not survive a crash; its log "
         "names the cause, such as a full disk in data_dir. Repeat the request, even if it seems to have worked";
}

/// The warning for core::Outcome::unresolved_name.
inline std::string unresolved_name_warning(const core::Outcome& outcome) {
  return "The node cannot resolve " + outcome.unresolved_name +
         " at the moment. The instance is registered, but a check can connect only once that name has an address in "
         "checks.allow.";
}

}  // namespace muster::api
