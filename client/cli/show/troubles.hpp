#pragma once

#include <string>
#include <vector>

#include "client/cli/document.hpp"

namespace muster::cli {

inline constexpr std::size_t trouble_columns_max = 300;

struct Trouble {
  std::string text;
  std::string advice = {};           ///< With the names of its alerts. Empty if it is no alert.
  std::string severity = "warning";  ///< Or `critical`, or `note` for what only explains.
  bool ends_with_cure = false;       ///< Then the text must not be shortened.
};

/// Returns the option that selects a host, for a command that people paste into a shell: `--address 10.0.0.7` or
/// `--host db.example`. An instance may register any text as its address, so an odd one gives `--host NAME`.
std::string option_for_host(const std::string& address);

/// Returns what needs attention, from the document of `muster status --json`. The worst comes first.
std::vector<Trouble> troubles_in(const Document& status);

}  // namespace muster::cli
