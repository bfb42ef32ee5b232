#pragma once

#include <string>
#include <string_view>

namespace muster::app {

/// The content of a file with a secret of the cluster. `problem` and `warning` never show the secret.
struct SecretFile {
  std::string secret = {};
  std::string problem = {};  ///< why the file cannot be used
  std::string warning = {};
};

/// The secret is the first line that is neither empty nor a comment, without the spaces and tabs around it. A file's
/// only line is its secret, even if it begins with #.
SecretFile parse_secret_file(std::string_view bytes, bool may_be_empty = false);

}  // namespace muster::app
