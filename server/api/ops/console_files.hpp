#pragma once

#include <span>
#include <string_view>

#include "server/api/http/http.hpp"

// Serves the files of server/console, which are built into the program. They hold no data, so they need no token.
namespace muster::api::ops {

struct ConsoleFile {
  std::string_view path;  ///< below /ui/
  std::string_view type;
  std::string_view content;
};

/// embed.cmake of server/console writes this function.
std::span<const ConsoleFile> console_files();

/// Whether the client would rather see the console than the text of the front page.
bool prefers_console(const Request& request);

/// Leads from / or /ui to /ui/. The location is relative, so it keeps the path prefix of a proxy.
Response redirect_to_console();

/// The response to GET of /ui, or of a path below it.
Response console_response(const Request& request);

}  // namespace muster::api::ops
