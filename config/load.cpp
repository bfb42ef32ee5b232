#include "config/load.hpp"

#include <algorithm>
#include <cctype>

#include "config/as_meant.hpp"
#include "config/endpoint.hpp"
#include "config/input_file.hpp"
#include "config/printable.hpp"
#include "config/toml_file.hpp"
#include "config/unknown.hpp"
#include "proto/model/peer_address.hpp"
#include "proto/model/text_file.hpp"

namespace muster::config {
namespace {

constexpr std::size_t problems_max = 20;
constexpr std::string_view prefix = "MUSTER_";

/// Returns the end of the message for a value that is not of the type of its key. `rule` is that of refusal().
std::string with_advice(const Key& key, const Value& value, const std::string& rule) {
  const Value type = default_value(key);
  if (type.index() == value.index()) return rule;
  if (std::holds_alternative<std::string>(type)) return rule + "; put it in double quotes";
  if (!std::holds_alternative<std::int64_t>(type)) return rule;
  const std::string units = units_text(key);
  return rule + " from " + range_text(key) + ", without dots or commas" +
         (units.empty() ? "" : "; the units that it may have are " + units);
}

/// Returns a list as it was given, without passwords. A password may have a comma, so the list must not be split first.
Value list_without_passwords(Value given) {
  if (auto* const text = std::get_if<std::string>(&given)) *text = without_password(*text);
  if (auto* const texts = std::get_if<Texts>(&given))
    for (std::string& entry : *texts) entry = without_password(entry);
  return given;
}

/// Whether the value is a path with `~`, `$NAME`, `${NAME}` or `$(NAME)`.
bool is_path_for_shell(const Key& key, const Value& value) {
  const auto* path = std::get_if<std::string>(&value);
  if (path == nullptr || !(key.name.ends_with("file") || key.name.ends_with("_dir"))) return false;
  const auto begins_variable = [](char first, unsigned char next) {
    return first == '$' && (std::isalpha(next) != 0 || next == '_' || next == '{' || next == '(');
  };
  return path->starts_with('~') || std::ranges::adjacent_find(*path, begins_variable) != path->end();
}

/// Reads all inputs once, in the order of their priority, so that later ones replace earlier ones.
class Loader {
 public:
  explicit Loader(const Inputs& inputs) : inputs_(inputs) {
    loaded_.keys = inputs.keys;
    for (const Key& key : inputs.keys) loaded_.sources.emplace(key.name, Source{});
  }

  std::variant<Loaded, Problems> run() {
    if (inputs_.file) read_settings(*inputs_.file);
    for (const auto& [name, text] : inputs_.environment) read_variable(name, text);
    for (const Inputs::Flag& flag : inputs_.flags) read_flag(flag);
    split_peers();
    derive();
    decide_storage();
    check_together();
    if (problems_.empty()) return std::move(loaded_);
    if (problems_.size() > problems_max) {
      const std::size_t more = problems_.size() - problems_max;
      problems_.resize(problems_max);
      problems_.push_back("and " + std::to_string(more) + " more");
    }
    return std::move(problems_);
  }

 private:
  void read_settings(const File& file) {
    if (file.text.size() > file_bytes_max) {
      problems_.push_back(file.path + ": has more than " + std::to_string(file_bytes_max) + " bytes");
      return;
    }
    const auto text = model::text_of_file(file.text);
    if (!text) {
      problems_.push_back(file.path + ": " + text.error());
      return;
    }
    if (model::without_blanks(*text).empty()) loaded_.empty_file = file.path;
    const auto read = read_toml(*text);
    if (const auto* error = std::get_if<FileError>(&read)) {
      problems_.push_back(file.path + ":" + std::to_string(error->line) + ": is not TOML: " + error->message);
      return;
    }
    for (const FileEntry& entry : std::get<std::vector<FileEntry>>(read)) read_entry(file, entry);
  }

  void read_entry(const File& file, const FileEntry& entry) {
    const Source source{Source::Kind::file, file.path + ":" + std::to_string(entry.line)};
    const Key* key = find_key(entry.name, inputs_.keys);
    const auto* other = std::get_if<OtherType>(&entry.value);
    if (other != nullptr && other->name == table_type && is_section(entry.name, inputs_.keys)) return;
    if (key == nullptr) {
      problems_.push_back(source.where + ": " + unknown_key(entry.name, inputs_.keys));
    } else if (other != nullptr) {
      problems_.push_back(source.where + ": " + entry.name + " is " + other->name + ", but must be " +
                          range_text(*key));
    } else {
      set(*key, std::get<Value>(entry.value), source);
    }
  }

  void read_variable(const std::string& name, const std::string& text) {
    const auto key = std::ranges::find(inputs_.keys, name, environment_name);
    if (key == inputs_.keys.end()) {
      problems_.push_back("environment: " + unknown_variable(name, inputs_.keys));
      return;
    }
    set(*key, text, Source{Source::Kind::environment, name});
  }

  void read_flag(const Inputs::Flag& flag) {
    const Key* key = find_key(flag.key, inputs_.keys);
    if (key == nullptr)
      problems_.push_back("flag " + flag.flag + ": no key " + config::quoted(flag.key));
    else
      set(*key, flag.value, Source{Source::Kind::flag, flag.flag});
  }

  void set(const Key& key, const Value& given, const Source& source) {
    const Value value = as_meant(key, given);
    const std::string place = source.kind == Source::Kind::file ? source.where : to_string(source);
    const std::string setting = place + ": " + std::string(key.name);
    if (const auto wrong = refusal(key, value)) {
      const Value hidden = list_without_passwords(given);
      if (key.shown == Shown::urls_with_passwords &&
          hidden != given)  // `wrong` may quote a part of a password with a comma
        problems_.push_back(setting + " = " + to_toml(hidden) + " must be URLs that begin with http:// or https://, " +
                            "such as \"http://USER:PASSWORD@10.0.0.5:8761/eureka/\" (" + range_text(key) +
                            "; write a comma in a password as %2C)");
      else if (std::holds_alternative<Texts>(value) && hidden != given)
        problems_.push_back(setting + " = " + to_toml(hidden) +
                            " must have no user names or passwords; remove them and the @ from each entry" +
                            (key.shown == Shown::addresses ? ". Eureka servers belong in eureka.peers" : ""));
      else
        problems_.push_back(setting + " = " + to_toml(config::shown(key, value)) + " " +
                            with_advice(key, value, *wrong));
      return;
    }
    if (const auto* text = std::get_if<std::string>(&value); text && is_padded(*text))
      loaded_.warnings.push_back(setting + " = " + to_toml(config::shown(key, value)) +
                                 " has spaces or quotes around it; they count as a part of it");
    if (is_path_for_shell(key, value))
      loaded_.warnings.push_back(
          setting + " = " + to_toml(value) +
          " is taken literally: only a shell expands ~ and variables such as $HOME. Write the full path");
    key.write(loaded_.settings, value);
    loaded_.sources.find(key.name)->second = source;
  }

  /// An entry may be a whole list, as Eureka's `defaultZone` is.
  void split_peers() {
    const std::string setting = "cluster.peers (" + to_string(loaded_.sources.find("cluster.peers")->second) + ")";
    Texts peers;
    for (const std::string& entry : loaded_.settings.cluster.peers)
      for (std::string& peer : model::split_peer_addresses(entry)) peers.push_back(std::move(peer));
    if (const auto wrong = refusal(*find_key("cluster.peers"), peers)) problems_.push_back(setting + " " + *wrong);
    loaded_.settings.cluster.peers = std::move(peers);
  }

  /// If only the duration is set, the interval becomes a third of it, as in registrations that give only a duration.
  /// Otherwise a short duration could be refused because of the default interval, which the operator never set.
  void derive() {
    Source& interval = loaded_.sources.find("lease.interval_s")->second;
    const Source& duration = loaded_.sources.find("lease.duration_s")->second;
    if (interval.kind != Source::Kind::default_ || duration.kind == Source::Kind::default_) return;
    model::LeaseTerms& terms = loaded_.settings.lease.defaults;
    terms.interval_s = std::max<std::uint32_t>(1, terms.duration_s / 3);
    interval.where = "a third of lease.duration_s";
  }

  /// Of `data_dir` and `in_memory`, the one from the stronger source counts, so a flag overrides the variable of an
  /// image. A node whose port the system picks is one for a test: no later start could find its data by that port.
  void decide_storage() {
    Settings& settings = loaded_.settings;
    Source& directory = loaded_.sources.find("data_dir")->second;
    Source& memory = loaded_.sources.find("in_memory")->second;
    if (settings.data_dir.empty()) {
      const auto listen = parse_endpoint(settings.listen);
      if (memory.kind != Source::Kind::default_ || !listen || listen->port != 0) return;
      settings.in_memory = true;
      memory.where = "since the port is 0";
    } else if (settings.in_memory && memory.kind == directory.kind) {
      problems_.push_back(pair("data_dir", "in_memory") + ": set only one of them");
    } else if (settings.in_memory && memory.kind > directory.kind) {
      settings.data_dir.clear();
      directory = memory;
    } else if (settings.in_memory) {
      settings.in_memory = false;
      memory = directory;
    }
  }

  /// Checks the rules that concern several keys. They apply to the final values, whatever their sources are.
  void check_together() {
    if (!problems_.empty()) return;
    const Lease& lease = loaded_.settings.lease;
    if (std::uint64_t{lease.defaults.duration_s} < 2 * std::uint64_t{lease.defaults.interval_s})
      problems_.push_back(pair("lease.duration_s", "lease.interval_s") +
                          ": a lease must be at least two intervals, or one lost renewal evicts an instance");
    if (lease.defaults.duration_s > lease.duration_max_s)
      problems_.push_back(pair("lease.duration_s", "lease.duration_max_s") +
                          ": the default lease must not be longer than the longest that is allowed");
    const Cluster& cluster = loaded_.settings.cluster;
    if (!cluster.secret.empty() && !cluster.secret_file.empty())
      problems_.push_back(pair("cluster.secret", "cluster.secret_file") + ": set only one of them");
    if (!cluster.accepted_secret.empty() && !cluster.accepted_secret_file.empty())
      problems_.push_back(pair("cluster.accepted_secret", "cluster.accepted_secret_file") + ": set only one of them");
    const bool accepts_second = !cluster.accepted_secret.empty() || !cluster.accepted_secret_file.empty();
    if (accepts_second && cluster.secret.empty() && cluster.secret_file.empty())
      problems_.push_back(
          shown(cluster.accepted_secret.empty() ? "cluster.accepted_secret_file" : "cluster.accepted_secret") +
          ": this is a second secret; set cluster.secret or cluster.secret_file too");
    const Tls& tls = loaded_.settings.tls;
    if (tls.certificate_file.empty() != tls.key_file.empty())
      problems_.push_back(pair("tls.certificate_file", "tls.key_file") + ": set both, or none");
    if (const Checks& checks = loaded_.settings.checks; checks.certificate_file.empty() != checks.key_file.empty())
      problems_.push_back(pair("checks.certificate_file", "checks.key_file") + ": set both, or none");
    if (!tls.client_ca_file.empty() && tls.certificate_file.empty())
      problems_.push_back(pair("tls.client_ca_file", "tls.certificate_file") +
                          ": client certificates need TLS; set both");
    if (tls.require_client_certificate && tls.client_ca_file.empty())
      problems_.push_back(pair("tls.require_client_certificate", "tls.client_ca_file") +
                          ": name the CAs that sign the certificates");
    const model::InstanceLimits& instance = loaded_.settings.instance;
    if (instance.metadata_value_bytes > instance.metadata_bytes)
      problems_.push_back(pair("instance.metadata_value_bytes", "instance.metadata_bytes") +
                          ": the limit of one value must not be above the limit of all together");
  }

  std::string shown(std::string_view name) const {
    return std::string(name) + " = " + to_toml(config::shown(*find_key(name), find_key(name)->read(loaded_.settings))) +
           " (" + to_string(loaded_.sources.find(name)->second) + ")";
  }

  std::string pair(std::string_view a, std::string_view b) const { return shown(a) + " and " + shown(b); }

  const Inputs& inputs_;
  Loaded loaded_;
  Problems problems_;
};

bool starts_with_digit(std::string_view text) {
  return !text.empty() && text.front() >= '0' && text.front() <= '9';
}

/// Whether the variable is one that Kubernetes or a container link sets: MUSTER_[…_]SERVICE_HOST, …SERVICE_PORT[_NAME],
/// …PORT, …PORT_8761_TCP[_ADDR].
bool is_service_link(std::string_view name) {
  const std::string_view rest = name.substr(prefix.size() - 1);  // begins with the underscore
  if (rest.ends_with("_SERVICE_HOST") || rest.find("_SERVICE_PORT") != std::string_view::npos) return true;
  if (rest.ends_with("_PORT")) return true;
  const auto port = rest.find("_PORT_");
  return port != std::string_view::npos && starts_with_digit(rest.substr(port + 6));
}

/// Whether the variable is a setting of muster's clients. Hosts often set these for all programs.
bool is_of_clients(std::string_view name) {
  return name == "MUSTER_NODES" || name == "MUSTER_ADDRESS" || name == "MUSTER_TOKEN" || name == "MUSTER_TOKEN_FILE" ||
         name == "MUSTER_CA_FILE" || name == "MUSTER_CERTIFICATE_FILE" || name == "MUSTER_KEY_FILE" ||
         name == "MUSTER_CACHE_DIR";
}

}  // namespace

std::string to_string(const Source& source) {
  switch (source.kind) {
    case Source::Kind::default_:
      return source.where.empty() ? "default" : "default, " + source.where;
    case Source::Kind::file:
      return "file " + source.where;
    case Source::Kind::environment:
      return "environment " + source.where;
    case Source::Kind::flag:
      return "flag " + source.where;
  }
  return {};
}

std::variant<Loaded, Problems> load(const Inputs& inputs) {
  return Loader(inputs).run();
}

std::variant<File, std::string> read_file(const std::string& path) {
  BoundedFile file = read_input_file(path, file_bytes_max + 1);
  if (file.error != 0) return path + ": cannot be read: " + input_error_text(file.error);
  return File{path, std::move(file.text)};
}

std::vector<std::pair<std::string, std::string>> environment(const char* const* environ) {
  std::vector<std::pair<std::string, std::string>> out;
  for (; environ != nullptr && *environ != nullptr; ++environ) {
    const std::string_view variable = *environ;
    const auto equals = variable.find('=');
    if (!variable.starts_with(prefix) || equals == std::string_view::npos) continue;
    const std::string_view name = variable.substr(0, equals);
    if (name == "MUSTER_CONFIG" || is_of_clients(name) || is_service_link(name)) continue;
    out.emplace_back(name, variable.substr(equals + 1));
  }
  return out;
}

}  // namespace muster::config
