#include "client/sync/program/options.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <string>

#include "client/cli/duration.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/sync/program/api_route.hpp"
#include "client/sync/program/link_name.hpp"
#include "client/sync/program/password_file.hpp"
#include "client/sync/program/target.hpp"
#include "client/sync/program/variables.hpp"
#include "proto/model/service_name.hpp"

namespace muster::sync {
namespace {

/// That nobody renews an import says nothing about its original. So it lasts as long as the nodes preserve leases when
/// they suspect the network, which is enough for a reboot.
constexpr std::chrono::seconds usual_import_lease = std::chrono::minutes(15);

/// The command line, as it was typed.
struct Typed {
  std::string direction, url, layout;
  std::optional<std::string> link, lease, limit, listen, group, reserve_below;
  std::optional<std::string> nacos_namespace, api_path, proxy;
  std::vector<std::string> patterns, spellings;
  std::string user, password_file, ca_file, certificate_file, key_file;
  bool tls = false, dry_run = false, remove = false, reserve = false;
};

Error wrong_option(std::string why) {
  return {ErrorKind::invalid, std::move(why)};
}

bool is_threshold(std::string_view text) {
  constexpr std::size_t digits_max = 6;
  return !text.empty() && text.size() <= digits_max && text.front() != '0' &&
         text.find_first_not_of("0123456789") == std::string_view::npos;
}

std::string layouts_of(const RegistryKind& kind) {
  std::string names;
  for (const LayoutKind& layout : kind.layouts) names.append(names.empty() ? "" : ", ").append(layout.name);
  return names;
}

void describe(CLI::App& app, Typed& typed, const std::vector<RegistryKind>& kinds) {
  std::string layouts = "How instances are stored; the first is the default";
  for (const RegistryKind& kind : kinds) layouts.append("\n").append(kind.scheme).append(": ").append(layouts_of(kind));
  const auto add = [&](const char* name, auto& value, const char* type, const std::string& help) {
    return app.add_option(name, value, help)->type_name(type);
  };
  add("direction", typed.direction, "", "import (into muster), export or both")->required();
  add("URL", typed.url, "", "Such as etcd://10.0.0.1:2379,10.0.0.2:2379/services")->required();
  add("--layout", typed.layout, "NAME", layouts);
  add("--service", typed.patterns, "PATTERN", "Only these services; * stands for any text")->allow_extra_args(false);
  app.add_flag("--dry-run", typed.dry_run, "Print what would be written, and exit");
  app.add_flag("--remove", typed.remove, "Remove the link's copies, and exit");
  add("--link", typed.link, "NAME",
      "The mark of the copies; by default made from URL and layout\nkubernetes, muster: required");
  add("--spell", typed.spellings, "NAME", "Export a service with this upper and lower case")->allow_extra_args(false);
  add("--nacos-group", typed.group, "NAME", "The Nacos group of the services in muster; for dubbo, the URL's path");
  add("--nacos-namespace", typed.nacos_namespace, "ID", "The Nacos namespace of the services in muster");
  app.add_flag("--reserve", typed.reserve, "Imports get calls only while most instances of their service have failed");
  add("--reserve-below", typed.reserve_below, "NUMBER",
      "With --reserve: also while fewer instances of their service work (1)");
  add("--lease", typed.lease, "TIME", "How long copies outlast this program (imports 15m, exports 30s)");
  add("--unreachable-limit", typed.limit, "TIME",
      "End copies whose source is unreachable for so long (never)\nkubernetes, muster: prefer all other instances to "
      "them (15m)\nWithout this option, imports other than pods give way after 1m if their ports fail");
  add("--listen", typed.listen, "[IP:]PORT", "Serve /metrics and /readyz; the default IP is 127.0.0.1");
  add("--user", typed.user, "NAME", "Log in at the other registry");
  add("--password-file", typed.password_file, "FILE",
      "Its password or token, unless the variable SYNC_PASSWORD has it");
  app.add_flag("--tls", typed.tls, "Use TLS with the other registry; the next three imply it");
  add("--ca-file", typed.ca_file, "FILE", "The CAs to trust, instead of the system's");
  add("--cert-file", typed.certificate_file, "FILE", "A client certificate");
  add("--key-file", typed.key_file, "FILE", "Its key");
  add("--api-path", typed.api_path, "PATH", "kubernetes: the path in the server's URL, such as /k8s/clusters/c-m-abc");
  add("--proxy", typed.proxy, "URL",
      "kubernetes: an HTTP proxy, as http://HOST:PORT\nSYNC_PROXY_LOGIN can have its USER:PASSWORD");
  app.set_version_flag("--version", "muster-sync " MUSTER_SYNC_VERSION);
  app.footer(
      "--service and --spell can be repeated. A TIME is a number of seconds, or such as 5m.\n"
      "MUSTER_NODES, MUSTER_TOKEN_FILE and MUSTER_CA_FILE say how to reach muster.");
}

std::optional<std::chrono::milliseconds> read_time(const std::string& text) {
  const auto time = cli::parse_duration(text);
  return time ? time : cli::parse_duration(text + "s");
}

Result<void> read_login(Typed typed, const RegistryKind& kind, Target& target) {
  target.user = typed.user;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs yet
  if (const char* variable = std::getenv("SYNC_PASSWORD")) target.password = variable;
  if (target.password.ends_with('\r')) target.password.pop_back();  // from a file of variables with CRLF
  if (target.servers.empty()) {
    const auto local = kind.local_access();
    if (!local) return local.error();
    target.servers = {local->server};
    if (typed.ca_file.empty()) typed.ca_file = local->ca_file;
    if (typed.password_file.empty() && target.password.empty()) typed.password_file = local->password_file;
  }
  if (!typed.password_file.empty()) {
    if (std::error_code ignored; std::filesystem::is_regular_file(typed.password_file, ignored))
      target.password_file = typed.password_file;
    auto password = read_password(typed.password_file);
    if (!password) return password.error();
    target.password = *std::move(password);
    target.newest_password = [file = typed.password_file, first = target.password] {
      std::error_code unknown;
      if (!std::filesystem::is_regular_file(file, unknown)) return first;  // a pipe can be read only once
      const auto newest = read_password(file);
      return newest ? *newest : first;
    };
  }
  if (!kind.has_users && !target.user.empty())
    return wrong_option(kind.scheme + " has no users; give only its token, in --password-file or SYNC_PASSWORD");
  if (kind.has_users && target.user.empty() != target.password.empty())
    return wrong_option("a login needs both --user and a password, from --password-file or SYNC_PASSWORD");
  if (typed.certificate_file.empty() != typed.key_file.empty())
    return wrong_option("--cert-file and --key-file need each other");
  target.ca_file = typed.ca_file;
  target.certificate_file = typed.certificate_file;
  target.key_file = typed.key_file;
  target.tls = typed.tls || !typed.ca_file.empty() || !typed.key_file.empty();
  if (auto done = prepare_pem_file("--ca-file", target.ca_file, "CERTIFICATE"); !done) return done;
  if (auto done = prepare_pem_file("--cert-file", target.certificate_file, "CERTIFICATE"); !done) return done;
  return prepare_pem_file("--key-file", target.key_file, "PRIVATE KEY");
}

/// Applies the layout's default, so that both ways to write a URL are one link.
Result<void> complete_path(const Typed& typed, Options& options) {
  const auto layout = options.layout->make(options.target.path);
  if (!layout) return layout.error();
  const std::string root = (*layout)->roots().front();
  options.link.group = typed.group.value_or((*layout)->nacos_group());
  options.link.group_chosen = typed.group.has_value();
  if (typed.group && (typed.group->empty() || typed.group->find("@@") != std::string::npos))
    return wrong_option("--nacos-group takes a name without @@, not '" + *typed.group + "'");
  options.link.nacos_namespace = typed.nacos_namespace.value_or("");
  if (typed.nacos_namespace &&
      (typed.nacos_namespace->empty() || typed.nacos_namespace->find('@') != std::string::npos))
    return wrong_option("--nacos-namespace takes an id without @, not '" + *typed.nacos_namespace + "'");
  if (options.target.path.empty()) options.target.path = root;
  if (root.size() > 1 || !typed.patterns.empty() || typed.remove) return {};
  return wrong_option(
      "without a path in the URL, any key could be taken for an instance; name the services, as in "
      "--service '*.rpc'");
}

Result<void> read_link(const Typed& typed, Options& options) {
  Link& link = options.link;
  link.writes = {typed.direction == "import" || typed.direction == "both",
                 typed.direction == "export" || typed.direction == "both"};
  if (!link.writes.muster && !link.writes.other) return wrong_option("the first word must be import, export or both");
  if (link.writes.other && !options.registry->takes_copies)
    return wrong_option("muster-sync writes nothing to " + name_of(*options.registry) +
                        "; the first word must be import");
  if (!typed.link && options.registry->needs_link_name)
    return wrong_option(
        "name the source with --link, as in --link east; two sources with one name would remove each other's copies");
  link.name = typed.link.value_or(default_link_name(options.target, options.layout->name));
  if (!is_link_name(link.name)) return wrong_option("--link takes 1 to 48 of a-z, 0-9 and -");
  options.target.link = link.name;
  if (link.writes.other && !options.registry->notes.empty())
    link.notes = options.target.notes = options.registry->notes + "/" + link.name;
  link.trusts_notes = !link.notes.empty() && !options.registry->notes_need_a_role;
  for (const std::string& pattern : typed.patterns) {
    if (pattern.empty()) return wrong_option("--service takes a name or a pattern, not an empty text");
    link.patterns.push_back(model::service_key(pattern));
  }
  options.target.patterns = link.patterns;
  for (const std::string& name : typed.spellings) {
    if (name.empty() || name.find_first_of("/\\") != std::string::npos)
      return wrong_option("--spell takes the name of a service, without a slash, not '" + name + "'");
    if (link.spellings.emplace(model::service_key(name), name).first->second != name)
      return wrong_option("--spell has two spellings of " + name);
  }
  const auto lease = read_time(typed.lease.value_or("30"));
  if (!lease || *lease < std::chrono::seconds(3) || *lease > std::chrono::hours(1))
    return wrong_option("--lease takes a time from 3s to 1h, not '" + typed.lease.value_or("") + "'");
  options.target.lease = std::chrono::ceil<std::chrono::seconds>(*lease);
  link.lease_s.muster = static_cast<unsigned>((typed.lease ? options.target.lease : usual_import_lease).count());
  link.lease_s.other = static_cast<unsigned>(options.target.lease.count());
  link.refill_s = std::max(link.lease_s.other * options.registry->leases_to_refill, options.registry->refill_min_s);
  link.is_reserve = typed.reserve;
  if (typed.reserve && link.writes.other) return wrong_option("--reserve works only with import");
  if (typed.reserve_below && !typed.reserve) return wrong_option("--reserve-below needs --reserve");
  if (typed.reserve_below && !is_threshold(*typed.reserve_below))
    return wrong_option("--reserve-below takes a number of instances from 1 to 999999, not '" + *typed.reserve_below +
                        "'");
  link.reserve_below = typed.reserve_below.value_or("");
  link.lists_on_request = options.registry->lists_on_request;
  link.originals_always_win = options.registry->originals_always_win;
  link.has_vip_addresses = options.registry->has_vip_addresses;
  if (link.has_vip_addresses && typed.group)
    return wrong_option("copies from another cluster keep their group; leave out --nacos-group");
  if (link.has_vip_addresses && typed.nacos_namespace)
    return wrong_option("copies from another cluster keep their namespace; leave out --nacos-namespace");
  link.imports_pods = options.registry->imports_pods;
  options.unreachable_limit = options.registry->stale_after;
  link.keeps_stale = options.unreachable_limit.has_value();
  if (!typed.limit && link.writes.muster && !link.imports_pods) link.tries_ports_after = std::chrono::minutes(1);
  if (!typed.limit) return {};
  options.unreachable_limit = read_time(*typed.limit);
  if (options.unreachable_limit.value_or(std::chrono::milliseconds(0)) < std::chrono::seconds(1))
    return wrong_option("--unreachable-limit takes a time of at least 1s, not '" + *typed.limit + "'");
  return {};
}

Result<Target::Server> read_listen(const std::string& text) {
  std::string address = text.find(':') == std::string::npos ? ":" + text : text;
  if (address.starts_with(':') || address.starts_with("localhost:")) address.replace(0, address.find(':'), "127.0.0.1");
  Entry read;
  if (!read_address(address, read)) return wrong_option("--listen takes PORT or IP:PORT, not '" + text + "'");
  return Target::Server{read.host, read.port};
}

/// Processes with equal results keep the same copies in the other registry.
std::string identity_of(const Options& options) {
  const Link& link = options.link;
  if (!link.writes.other || options.dry_run || options.remove) return {};
  std::string text = link.name + "\n" + options.target.path + "\n" + options.layout->name;
  for (const std::string& pattern : std::set(link.patterns.begin(), link.patterns.end()))
    text.append("\nservice ").append(pattern);
  for (const auto& [service, spelling] : link.spellings) text.append("\nspell ").append(spelling);
  return text;
}

Result<Options> check(const Typed& typed, const std::vector<RegistryKind>& kinds) {
  auto target = read_url(typed.url, kinds);
  if (!target) return target.error();
  Options options{.target = *std::move(target), .dry_run = typed.dry_run, .remove = typed.remove};
  const RegistryKind& kind =
      *std::find_if(kinds.begin(), kinds.end(), [&](const auto& one) { return one.scheme == options.target.scheme; });
  const auto layout = std::find_if(kind.layouts.begin(), kind.layouts.end(),
                                   [&](const auto& one) { return typed.layout.empty() || one.name == typed.layout; });
  if (layout == kind.layouts.end())
    return wrong_option(kind.scheme + " has no layout '" + typed.layout + "'; its layouts are " + layouts_of(kind));
  options.registry = &kind;
  options.layout = &*layout;
  if (const auto path = complete_path(typed, options); !path) return path.error();
  if (const auto link = read_link(typed, options); !link) return link.error();
  if (const auto login = read_login(typed, kind, options.target); !login) return login.error();
  if ((typed.api_path || typed.proxy) && !kind.imports_pods)
    return wrong_option("--api-path and --proxy are only for kubernetes://");
  if (const auto way = read_api_route(typed.api_path, typed.proxy, options.target); !way) return way.error();
  options.target.identity = identity_of(options);
  if (!typed.listen) return options;
  const auto listen = read_listen(*typed.listen);
  if (!listen) return listen.error();
  options.listen = *listen;
  return options;
}

int refuse_usage(const std::string& why) {
  std::fprintf(stderr, "muster-sync: %s\nSee muster-sync --help.\n", cli::escaped(why).c_str());
  return exit_usage;
}

}  // namespace

std::variant<Options, int> read_options(int count, char** words, const std::vector<RegistryKind>& kinds) {
  for (int i = 1; i < count; ++i) {
    const std::string_view word = words[i];
    if (word == "--password" || word.starts_with("--password="))
      return refuse_usage("others can read the command line; use --password-file or the variable SYNC_PASSWORD");
  }
  CLI::App app("Copies instances between muster and ZooKeeper or etcd, and from Consul, Kubernetes or another cluster.",
               "muster-sync");
  Typed typed;
  describe(app, typed, kinds);
  try {
    app.parse(count, words);
  } catch (const CLI::ParseError& error) {
    return error.get_exit_code() == 0 ? app.exit(error) : refuse_usage(error.what());
  }
  auto options = check(typed, kinds);
  if (!options) return refuse_usage(options.error().message);
  return *std::move(options);
}

}  // namespace muster::sync
