#include "server/app/registry/known_ports_file.hpp"

#include <array>
#include <bit>
#include <cerrno>
#include <sstream>

#include <boost/endian/arithmetic.hpp>

#include "server/store/read_errors.hpp"

namespace muster::app {
namespace {

using StoredPort = std::array<boost::endian::little_uint64_t, 2>;
using StoredPortBytes = std::array<char, sizeof(StoredPort)>;

std::string known_ports_path(const std::string& data_directory) {
  return data_directory + "/known-ports";
}

}  // namespace

std::vector<core::KnownPort> decode_known_ports(std::string_view content) {
  std::vector<core::KnownPort> out;
  std::istringstream file{std::string(content)};
  for (StoredPortBytes bytes{}; file.read(bytes.data(), bytes.size());) {
    const auto stored = std::bit_cast<StoredPort>(bytes);
    out.push_back({stored[0], stored[1]});
  }
  return out;
}

std::string encode_known_ports(std::span<const core::KnownPort> ports) {
  std::string content;
  for (const core::KnownPort& port : ports) {
    const auto bytes = std::bit_cast<StoredPortBytes>(StoredPort{port.key_hash, port.fingerprint});
    content.append(bytes.data(), bytes.size());
  }
  return content;
}

std::vector<core::KnownPort> read_known_ports(const std::string& data_directory) {
  return decode_known_ports(store::read_patiently(known_ports_path(data_directory), SIZE_MAX).text);
}

store::Problem write_known_ports(const std::string& data_directory, const std::vector<core::KnownPort>& ports) {
  const std::string content = encode_known_ports(ports);
  const std::string path = known_ports_path(data_directory), temporary = path + ".new";
  store::FileDescriptor file = store::create_file(temporary);
  if (const int error = file.is_open() ? store::write_all(file, content) : errno)
    return store::failure(path, "written", error);
  return store::publish(file, temporary, path, data_directory);
}

}  // namespace muster::app
