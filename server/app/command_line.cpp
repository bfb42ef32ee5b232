#include "server/app/command_line.hpp"

#include <cstdio>
#include <cstdlib>
#include <list>
#include <optional>
#include <span>
#include <utility>

#include <CLI/CLI.hpp>

#include "config/as_meant.hpp"
#include "config/printable.hpp"
#include "server/app/process/version.hpp"
#include "server/app/settings/default_data_dir.hpp"
#include "server/app/snapshot_commands.hpp"
#include "server/app/token_command.hpp"
#include "server/parts/interface/all_keys.hpp"
#include "server/parts/parts.hpp"

namespace muster::app {
namespace {

constexpr const char* footer =
    "Without arguments it serves on loopback, port 8761, and stores its data in ~/.local/state/muster/node-8761.\n"
    "All settings are explained in config/musterd.toml.\n"
    "On SIGTERM or SIGINT, it finishes open requests and stops. A second one stops it at once. SIGHUP reloads the\n"
    "configuration.\n"
    "\n"
    "Exit codes:\n"
    "  0  musterd stopped normally, or only printed something\n"
    "  1  it stopped without saving its state, because of a second signal, a failing disk or a bug;\n"
    "     or --check-config found problems, or a snapshot command failed\n"
    "  2  it could not start; the last line of its output says why";

/// What was given for a flag of an optional part: `text`, or `list` if its key is a list.
struct PartFlag {
  const parts::Flag* flag = nullptr;
  std::optional<std::string> text = {};
  config::Texts list = {};
};

/// Filled in by CLI11. Missing flags stay empty.
struct Parsed {
  std::string config;
  bool check_config = false;
  std::optional<std::string> listen, data_dir, log_level, tls_cert, tls_key, tokens_file;
  std::vector<std::string> peers;
  std::optional<bool> in_memory, insecure;
  std::list<PartFlag> of_parts;  ///< CLI11 keeps references to them
};

/// Rewrites the value in `--flag=VALUE` to true or false. Returns what is wrong, or an empty text. The words of CLI11,
/// such as "enable", stay valid.
std::string to_true_or_false(std::string& text) {
  const config::Value meant = config::as_meant(*config::find_key("insecure"), text);
  bool truth = false;
  if (std::holds_alternative<bool>(meant))
    truth = std::get<bool>(meant);
  else if (!CLI::detail::lexical_cast(text, truth))
    return "its value must be true or false, not " + config::quoted(text);
  text = truth ? "true" : "false";
  return {};
}

std::string title() {
  std::vector<std::string_view> clients;
  for (const parts::PartKind& kind : parts::Parts::kinds())
    if (!kind.clients.empty()) clients.push_back(kind.clients);
  std::string out = "musterd: a service registry for Eureka";
  for (std::size_t i = 0; i < clients.size(); ++i)
    out.append(i + 1 < clients.size() ? ", " : " and ").append(clients[i]);
  return out + " clients and plain HTTP";
}

void define_part_flag(CLI::App& app, PartFlag& parsed) {
  const parts::Flag& flag = *parsed.flag;
  const config::Value type = config::default_value(*config::find_key(flag.key, parts::all_keys()));
  CLI::Option* const option = std::holds_alternative<config::Texts>(type)
                                  ? app.add_option(flag.name, parsed.list, flag.help)->allow_extra_args(false)
                                  : app.add_option(flag.name, parsed.text, flag.help);
  option->type_name(flag.value_name);
}

void define(CLI::App& app, Parsed& parsed) {
  app.set_version_flag("--version", std::string("musterd ") + version());
  app.footer(footer);
  app.add_option("--listen", parsed.listen, "Address and port to serve on; port 0 picks one")->type_name("HOST:PORT");
  app.add_option("--data-dir", parsed.data_dir, "Directory for the state that survives a restart")->type_name("DIR");
  const CLI::Validator truth(to_true_or_false, "");
  app.add_flag_function(
         "--in-memory", [&parsed](std::int64_t count) { parsed.in_memory = count > 0; },
         "Store nothing, and start empty each time: for tests. The default with port 0")
      ->take_last()
      ->transform(truth);
  app.add_option("--peer", parsed.peers, "A node of the cluster; repeat it for each node. May include this node")
      ->type_name("URL")
      ->allow_extra_args(false);
  for (const parts::PartKind& kind : parts::Parts::kinds())
    for (const parts::Flag& flag : kind.flags) define_part_flag(app, parsed.of_parts.emplace_back(PartFlag{&flag}));
  app.add_option("--config", parsed.config, "Configuration file; also set by the variable MUSTER_CONFIG")
      ->type_name("FILE")
      ->envname("MUSTER_CONFIG");
  app.add_option("--tls-cert", parsed.tls_cert, "Certificate for TLS, as PEM")->type_name("FILE");
  app.add_option("--tls-key", parsed.tls_key, "Private key of the certificate, as PEM")->type_name("FILE");
  app.add_option("--tokens-file", parsed.tokens_file, "Tokens and their roles; see `musterd token new --help`")
      ->type_name("FILE");
  app.add_flag_function(
         "--insecure", [&parsed](std::int64_t count) { parsed.insecure = count > 0; },
         "Allow other addresses than loopback, although clients are not authenticated")
      ->take_last()
      ->transform(truth);
  app.add_flag("--check-config", parsed.check_config,
               "Check the configuration, print problems or the effective settings, and exit")
      ->transform(truth);
  app.add_option("--log-level", parsed.log_level, "trace, debug, info, warn or error")->type_name("LEVEL");
}

void define_token_new(CLI::App& token, NewToken& wanted) {
  CLI::App& command = *token.add_subcommand("new", "Make a token, and print it and its line for the tokens file");
  command.add_option("NAME", wanted.name, "Who uses the token; logs and events show this name")->required();
  command
      .add_option("--role", wanted.roles,
                  "read[:PATTERN], operate[:PATTERN], register:PATTERN or replicate; repeat it for each role")
      ->type_name("ROLE")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->required();
  const auto refuse_empty = [](const std::string& text) {
    return std::string(text.empty() ? "its value is empty" : "");
  };
  command
      .add_option("--expires", wanted.expires, "When the token ends: 2w, 90d, 12h, 2030-06-30 or 2030-06-30T12:00:00Z")
      ->type_name("WHEN")
      ->check(refuse_empty);
  command.add_option("--from", wanted.networks, "A network from which the token is valid; repeat it for each")
      ->type_name("NETWORK")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(refuse_empty);
  command.add_option("--file", wanted.file, "Append the line to this file, and print only the token")
      ->type_name("FILE");
}

const CLI::App& define_token(CLI::App& app, NewToken& wanted, Revocation& revocation) {
  CLI::App& token = *app.add_subcommand("token", "Make, list and revoke the tokens of clients")->require_subcommand(1);
  token.footer(
      "Examples:\n"
      "  musterd token new shop --role read --role 'register:shop-*' --file tokens\n"
      "  musterd token new alice --role read --expires 90d --from 10.0.0.0/8 --file tokens\n"
      "  musterd token revoke shop --file tokens");
  define_token_new(token, wanted);
  CLI::App& list = *token.add_subcommand("list", "Print the names, ids and roles in a tokens file");
  CLI::App& revoke = *token.add_subcommand("revoke", "Remove a token from a tokens file");
  revoke.add_option("NAME", revocation.name, "The name of the token")->required();
  revoke
      .add_option("--id", revocation.id, "Which of several tokens with that name; `musterd token list` shows the ids")
      ->type_name("ID")
      ->check([](const std::string& id) { return std::string(id.empty() ? "its value is empty" : ""); })
      ->excludes(revoke.add_flag("--all", revocation.all, "Revoke all tokens with that name"));
  for (CLI::App* const command : {&list, &revoke})
    command->add_option("--file", revocation.file, "The tokens file")->type_name("FILE")->required();
  return token;
}

struct SnapshotArguments {
  std::string file;
  std::string data_dir;
};

const CLI::App& define_snapshot(CLI::App& app, SnapshotArguments& given) {
  CLI::App& group = *app.add_subcommand("snapshot", "Inspect or restore a backup")->require_subcommand(1);
  group.footer("`muster snapshot save FILE` makes a backup.");
  CLI::App& inspect = *group.add_subcommand("inspect", "Verify a backup, and print what it contains");
  CLI::App& restore = *group.add_subcommand("restore", "Verify a backup, and make it the data of a stopped node");
  restore.footer("Stop all nodes first, and restore at each. The replaced files are kept in DIR/replaced-N.");
  for (CLI::App* const command : {&inspect, &restore})
    command->add_option("FILE", given.file, "The backup")->required();
  restore.add_option("--data-dir", given.data_dir, "The data directory of the node")
      ->type_name("DIR")
      ->check([](const std::string& path) { return std::string(path.empty() ? "its value is empty" : ""); })
      ->required();
  return group;
}

CommandLine command_line_of(Parsed parsed) {
  CommandLine out;
  out.config_path = std::move(parsed.config);
  out.check_config = parsed.check_config;
  if (parsed.listen) out.flags.push_back({"listen", "--listen", *parsed.listen});
  if (parsed.data_dir) out.flags.push_back({"data_dir", "--data-dir", *parsed.data_dir});
  if (parsed.in_memory) out.flags.push_back({"in_memory", "--in-memory", *parsed.in_memory});
  if (parsed.log_level) out.flags.push_back({"log.level", "--log-level", *parsed.log_level});
  if (!parsed.peers.empty()) out.flags.push_back({"cluster.peers", "--peer", std::move(parsed.peers)});
  for (auto& [flag, text, list] : parsed.of_parts) {
    if (text) out.flags.push_back({std::string(flag->key), flag->name, *text});
    if (!list.empty()) out.flags.push_back({std::string(flag->key), flag->name, std::move(list)});
  }
  if (parsed.tls_cert) out.flags.push_back({"tls.certificate_file", "--tls-cert", *parsed.tls_cert});
  if (parsed.tls_key) out.flags.push_back({"tls.key_file", "--tls-key", *parsed.tls_key});
  if (parsed.tokens_file) out.flags.push_back({"access.tokens_file", "--tokens-file", *parsed.tokens_file});
  if (parsed.insecure) out.flags.push_back({"insecure", "--insecure", *parsed.insecure});
  return out;
}

/// Otherwise `--data-dir $UNSET --insecure` would make a directory with the name of a flag.
void refuse_flags_as_values(CLI::App& app) {
  const auto refuse = [](const std::string& value) {
    return value.starts_with("--") ? "its value is missing: the next argument is " + value : std::string();
  };
  for (CLI::Option* const option : app.get_options())
    if (option->get_items_expected_min() > 0) option->check(refuse);
  for (CLI::App* const command : app.get_subcommands({})) refuse_flags_as_values(*command);
}

/// CLI11 repeats wrong arguments, which may be addresses with passwords.
void print_mistake(std::string message, std::span<const char* const> arguments) {
  for (const std::string_view argument : arguments) {
    const std::string hidden = config::without_password(argument);
    if (const std::size_t at = message.find(argument); at != std::string::npos)
      message.replace(at, argument.size(), hidden);
  }
  std::fprintf(stderr, "%s\nRun with --help for more information.\n", config::printable(message).c_str());
}

}  // namespace

std::variant<CommandLine, ExitCode> parse_command_line(int argc, const char* const* argv) {
  CLI::App app(title());
  Parsed parsed;
  define(app, parsed);
  NewToken wanted;
  Revocation revocation;
  const CLI::App& token = define_token(app, wanted, revocation);
  SnapshotArguments backup;
  const CLI::App& snapshot = define_snapshot(app, backup);
  refuse_flags_as_values(app);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error) == 0 ? exit_good : exit_refused;
    const bool wants_save = snapshot.parsed() && argc > 2 && std::string_view(argv[2]) == "save";
    print_mistake(
        wants_save ? "use `muster snapshot save FILE`; musterd only inspects and restores a backup" : error.what(),
        {argv, static_cast<std::size_t>(argc)});
    return exit_refused;
  }
  if (token.got_subcommand("new")) return make_token(wanted);
  if (token.got_subcommand("list")) return list_tokens(revocation.file);
  if (token.got_subcommand("revoke")) return revoke_tokens(revocation);
  if (snapshot.got_subcommand("inspect")) return inspect_backup(backup.file);
  if (snapshot.got_subcommand("restore")) return restore_backup(backup.file, backup.data_dir);
  return command_line_of(std::move(parsed));
}

std::variant<config::Loaded, config::Problems> load_configuration(const CommandLine& command_line,
                                                                  const char* const* environment) {
  config::Inputs inputs;
  if (!command_line.config_path.empty()) {
    auto file = config::read_file(command_line.config_path);
    if (const auto* problem = std::get_if<std::string>(&file)) return config::Problems{"--config " + *problem};
    inputs.file = std::get<config::File>(std::move(file));
  }
  inputs.environment = config::environment(environment);
  inputs.flags = command_line.flags;
  inputs.keys = parts::all_keys();
  auto read = config::load(inputs);
  if (auto* const loaded = std::get_if<config::Loaded>(&read)) add_default_data_dir(*loaded, environment);
  return read;
}

}  // namespace muster::app
