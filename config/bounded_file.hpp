#pragma once

#include <cstddef>
#include <string>

namespace muster::config {

/// The first bytes of a file.
struct BoundedFile {
  std::string text;
  int error = 0;  ///< the errno, if the file could not be opened or read
};

/// Reads until the file ends or `bytes_max` bytes are read. To detect a file that is too long, ask for one byte more
/// than the limit. The file may be a pipe: the call then waits for its writer.
BoundedFile read_bounded_file(const std::string& path, std::size_t bytes_max);

}  // namespace muster::config
