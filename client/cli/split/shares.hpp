#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/cli/document.hpp"

// The shares that a command asks for. server/console/actions/split.js keeps the same ones at 0.
namespace muster::cli {

/// Percentages, by version.
using Shares = std::map<std::string, double>;

/// Reads words such as `2.0=5` and `2.1=0.5%`, or throws a Failure. The node judges the numbers.
Shares parse_shares(const std::vector<std::string>& words);

/// The versions that get no calls in the earlier split, and that are not named again. A request replaces the whole
/// split, so without them the next canary would bring back a version that was rolled back.
std::vector<std::string> versions_to_keep_out(const Document& earlier, const Shares& named);

/// The member `shares` of a request.
Document shares_document(const Shares& named, const std::vector<std::string>& kept_out);

}  // namespace muster::cli
