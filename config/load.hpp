#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "config/keys.hpp"
#include "config/settings.hpp"

// Merges all settings. Flags replace environment variables, these replace the file, and the file replaces defaults.
// Loading has no side effects: the caller passes the text of the file and the environment.
namespace muster::config {

/// Larger files are refused: they cannot be a configuration.
inline constexpr std::size_t file_bytes_max = 256 * 1024;

struct File {
  std::string path;
  std::string text;
};

struct Inputs {
  std::optional<File> file;
  /// Variables whose name begins with MUSTER_, as environment() gives them.
  std::vector<std::pair<std::string, std::string>> environment;
  /// Values of flags by the name of their key; `flag` is what the user typed ("--listen").
  struct Flag {
    std::string key;
    std::string flag;
    Value value;
  };
  std::vector<Flag> flags;
  Keys keys = general_keys();  ///< all that may be set; they must outlive the result
};

/// Where a value came from.
struct Source {
  enum class Kind : std::uint8_t { default_, file, environment, flag };  ///< each overrides the earlier ones
  Kind kind = Kind::default_;
  /// "/etc/musterd.toml:12", "MUSTER_LISTEN" or "--listen". For a default that is computed from another key: "a third
  /// of lease.duration_s".
  std::string where;
};

/// "default", "default, a third of lease.duration_s", "file /etc/musterd.toml:12", "environment MUSTER_LISTEN" or
/// "flag --listen".
std::string to_string(const Source& source);

struct Loaded {
  Settings settings;
  std::map<std::string, Source, std::less<>> sources;  ///< every key has one
  std::vector<std::string> warnings = {};              ///< about doubtful values
  Keys keys = general_keys();                          ///< those of Inputs
  std::string empty_file = {};                         ///< the path of the file, if that has nothing but white space
};

/// One sentence for each problem. It names the place, the key, the value and what is allowed. The list is never empty.
using Problems = std::vector<std::string>;

std::variant<Loaded, Problems> load(const Inputs& inputs);

/// Returns the whole file, or a sentence that explains why it cannot be read.
std::variant<File, std::string> read_file(const std::string& path);

/// The MUSTER_ variables of `environ`, except those that are not settings:
/// * MUSTER_CONFIG, the path of the file, which the command line reads;
/// * MUSTER_NODES, MUSTER_TOKEN and the others that muster's clients read;
/// * the variables that Kubernetes and container links set for a service called "muster" or "muster-…", such as
///   MUSTER_SERVICE_HOST and MUSTER_PORT_8761_TCP. They must not keep a node from starting.
std::vector<std::pair<std::string, std::string>> environment(const char* const* environ);

}  // namespace muster::config
