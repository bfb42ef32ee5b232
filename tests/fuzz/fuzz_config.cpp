// Loads a configuration file. A mistake in the file must lead to an error message, never to a crash.
#include <cstdint>
#include <cstdlib>
#include <vector>

#include "config/load.hpp"
#include "server/parts/eureka_peers/settings.hpp"
#include "server/parts/nacos/settings.hpp"

namespace {

/// Like parts::all_keys(), for which the whole daemon would have to be compiled.
std::vector<muster::config::Key> fuzzed_keys() {
  using namespace muster;
  std::vector<config::Key> of_parts;
  for (const config::Keys each : {config::Keys(parts::eureka_peers::keys), config::Keys(parts::nacos::keys)})
    of_parts.insert(of_parts.end(), each.begin(), each.end());
  return config::with_general_keys(of_parts);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster::config;
  static const std::vector<Key> keys = fuzzed_keys();
  const Inputs inputs{.file = File{"musterd.toml", std::string(reinterpret_cast<const char*>(data), size)},
                      .environment = {},
                      .flags = {},
                      .keys = keys};
  const auto result = load(inputs);
  const auto* problems = std::get_if<Problems>(&result);
  if (problems != nullptr && problems->empty()) std::abort();
  return 0;
}
