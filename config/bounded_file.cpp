#include "config/bounded_file.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>

namespace muster::config {

BoundedFile read_bounded_file(const std::string& path, std::size_t bytes_max) {
  BoundedFile out;
  std::array<char, 4096> part{};  // in parts, since most files are much shorter than their limit
  std::ifstream in(path, std::ios::binary);
  while (in && out.text.size() < bytes_max) {
    in.read(part.data(), static_cast<std::streamsize>(std::min(part.size(), bytes_max - out.text.size())));
    out.text.append(part.data(), static_cast<std::size_t>(in.gcount()));
  }
  if (!in.is_open() || in.bad()) out.error = errno != 0 ? errno : EIO;
  return out;
}

}  // namespace muster::config
