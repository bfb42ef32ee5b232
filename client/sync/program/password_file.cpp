#include "client/sync/program/password_file.hpp"

#include <sstream>
#include <vector>

#include "client/cli/credential_files.hpp"
#include "client/sync/log.hpp"
#include "proto/model/text_file.hpp"

namespace muster::sync {

Result<std::string> read_password(const std::string& file) {
  constexpr std::size_t bytes_max = 4096;
  const auto wrong = [&](const std::string& why) {
    return Error(ErrorKind::invalid, "the password file " + file + " " + why);
  };
  const auto bytes = cli::content_of(file, bytes_max);
  if (!bytes) return wrong("cannot be read");
  if (bytes->size() > bytes_max) return wrong("is longer than 4096 bytes");
  const auto decoded = model::text_of_file(*bytes);
  if (!decoded) return wrong(decoded.error());
  std::istringstream text(*decoded);
  std::vector<std::string> lines;
  for (std::string line; std::getline(text, line);)
    if (line.find_first_not_of(" \t") != std::string::npos) lines.push_back(line);
  if (lines.size() != 1) return wrong("must have one line, with the password");
  if (lines[0].ends_with(' ') || lines[0].ends_with('\t'))
    log_warning("the password in " + file + " ends with a space, which counts as a part of it");
  return lines[0];
}

}  // namespace muster::sync
