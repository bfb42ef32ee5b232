#pragma once

#include <string>
#include <string_view>

namespace muster::app {

/// The content of a file with a secret of the cluster. `problem` and `warning` never show the secret.
struct SecretFile {
  std::string secret = {};
  std::string problem = {};  ///< why the file cannot be used
  std::string warning = {};
  /// The secret as earlier releases read it, if that differs only by a byte order mark. It is as hard to guess, so
  /// their nodes may use it.
  std::string with_mark = {};
};

/// The secret is the first line that is neither empty nor a comment, without a byte order mark and surrounding blanks.
/// A file's only line is its secret, even if it begins with #. Earlier releases took the first line as it was: a file
/// with which they started gets a warning at most.
SecretFile parse_secret_file(std::string_view text);

}  // namespace muster::app
