#include "client/sync/muster_side/error_text.hpp"

#include <string_view>

#include "client/cli/failure.hpp"

namespace muster::sync {

std::string error_text(const Error& error) {
  std::string text = cli::message_of(error);
  constexpr std::string_view option_of_command = " or --nodes";
  if (const auto at = text.find(option_of_command); at != std::string::npos) text.erase(at, option_of_command.size());
  if (error.status != 401) return text;
  const auto header = text.find(", as `Authorization");
  if (header != std::string::npos) return text.substr(0, header) + ": set MUSTER_TOKEN_FILE to the path of its file.";
  return text + " Check MUSTER_TOKEN_FILE or MUSTER_TOKEN.";
}

}  // namespace muster::sync
