#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/cli/document.hpp"

// The shares that a command asks for.
namespace muster::cli {

/// Percentages, by version.
using Shares = std::map<std::string, double>;

/// What the instances of one version get now.
struct VersionState {
  bool gets_calls = false;
  bool is_out = false;  ///< a split keeps one of them out of service
};
/// The versions of a service's instances. The empty one stands for instances without a version.
using Versions = std::map<std::string, VersionState>;

/// Reads words such as `2.0=5` and `2.1=0.5%`, or throws a Failure. The node judges the numbers.
Shares parse_shares(const std::vector<std::string>& words);

/// Throws a Failure if a name without instances is likely a typing mistake that would give calls to a wrong version.
/// `earlier` is null if the service has no split.
void refuse_mistyped_versions(const Document& earlier, const Shares& named, const Versions& versions);

/// The versions that get no calls in the earlier split, and that are not named again. A request replaces the whole
/// split, so without them the next canary would bring back a version that was rolled back.
std::vector<std::string> versions_to_keep_out(const Document& earlier, const Shares& named, const Versions& versions);

/// `its versions are 1.0, 2.0`.
std::string known_versions_text(const Versions& versions);

/// The member `shares` of a request.
Document shares_document(const Shares& named, const std::vector<std::string>& kept_out);

}  // namespace muster::cli
