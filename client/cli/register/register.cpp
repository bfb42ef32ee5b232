#include "client/cli/register/register.hpp"

#include <unistd.h>

#include <array>
#include <climits>

#include "client/cli/failure.hpp"
#include "client/cli/register/port.hpp"
#include "client/cli/register/report.hpp"
#include "client/cli/register/supervise.hpp"
#include "client/cli/variables.hpp"
#include "client/cpp/src/registry/names.hpp"
#include "muster/client.hpp"
#include "proto/model/reserve_threshold.hpp"

namespace muster::cli {

namespace {

constexpr std::chrono::hours drain_time_max(24);
constexpr int renewals_in_a_lease = 3;

std::string checked_address(const std::string& source, const std::string& text) {
  const auto address = normal_address(text);
  if (!address || address == "0.0.0.0" || address == "::") {
    throw Failure(exit_usage,
                  source + " is '" + text + "'; give the IP address at which callers reach the application");
  }
  return *address;
}

/// The address that the user has named, in the order of the clients. Empty if there is none.
std::string named_address(const Arguments& arguments) {
  if (arguments.has("--address")) return checked_address("--address", arguments.text("--address"));
  for (const char* name : {"MUSTER_ADDRESS", "POD_IP"}) {
    if (const std::string value = variable(name); !value.empty()) return checked_address(name, value);
  }
  return "";
}

/// The same after a restart, and known while the registry is down.
std::string usual_id(const Arguments& arguments, const RegisterOptions& options) {
  std::array<char, HOST_NAME_MAX + 1> name{};
  ::gethostname(name.data(), name.size() - 1);
  std::string host = arguments.has("--address") ? options.instance.address : name.data();
  if (host.find(':') != std::string::npos) host = "[" + host + "]";
  return host + ":" + std::to_string(options.port);
}

RegisterOptions register_options(const Arguments& arguments) {
  RegisterOptions options;
  options.settings = arguments.settings();
  options.settings.drain = arguments.duration("--drain").value_or(options.settings.drain);
  if (options.settings.drain > drain_time_max) throw Failure(exit_usage, "--drain is too long; give at most 24h");
  options.port = static_cast<std::uint16_t>(arguments.number("--port", 1, 65'535).value_or(0));
  options.program = arguments.program;
  options.json = arguments.has("--json");

  NewInstance& instance = options.instance;
  instance.service = value_of(registry::service_key(arguments.text("SERVICE")));
  (arguments.has("--secure") ? instance.secure_port : instance.port) = options.port;
  // Otherwise the node would take the end of the id as a port without TLS.
  if (instance.port == 0) instance.fields = R"({"disabled_port": )" + std::to_string(options.port) + "}";
  instance.address = named_address(arguments);
  instance.id = arguments.has("--id") ? arguments.text("--id") : usual_id(arguments, options);
  if (const auto valid = registry::check_instance_id(instance.id); !valid) throw Failure(valid.error());
  instance.zone = arguments.text("--zone");
  for (const auto& [key, value] : arguments.pairs("--meta")) {
    if (const auto error = model::check_reserve_threshold(key, value))
      throw Failure(exit_usage, "--meta " + key + " " + error->message);
    instance.metadata[key] = value;
  }
  if (const auto lease = arguments.duration("--lease")) {
    instance.lease_duration = std::chrono::ceil<std::chrono::seconds>(*lease);
    instance.lease_interval = instance.lease_duration / renewals_in_a_lease;
    if (instance.lease_interval.count() == 0) throw Failure(exit_usage, "--lease is too short; give at least 3s");
  }
  return options;
}

int run_register(const Arguments& arguments) {
  const RegisterOptions options = register_options(arguments);
  const bool dry_run = arguments.has("--dry-run");
  if (!dry_run && !options.program.empty()) return supervise_program(options);
  // No program depends on this command now, so wrong settings may end it. The client sends nothing.
  const std::string address = [&] {
    const Client client = value_of(Client::create(options.settings));
    return dry_run && options.instance.address.empty() ? client.address().ip : options.instance.address;
  }();
  if (!dry_run) return supervise_port(options);
  report_plan(options, address);
  return exit_done;
}

}  // namespace

Command register_command() {
  return {
      .name = "register",
      .summary = "Keep an application registered while it runs",
      .description =
          "Runs COMMAND, and returns its exit code. The instance is UP while the port is open, and is deregistered "
          "when "
          "COMMAND ends. No problem of the registry stops COMMAND. On SIGTERM the instance is OUT_OF_SERVICE for the "
          "drain time, and then COMMAND gets the signal; a second SIGTERM skips the wait. Other signals are passed on "
          "at once. Without COMMAND, it follows the port until SIGTERM or Ctrl-C. It needs the role register:SERVICE.",
      .parameters = {{.name = "SERVICE", .help = "The name of the service", .required = true},
                     {.name = "--port", .value = "N", .help = "The TCP port of the application", .required = true},
                     {.name = "--secure", .help = "The port has TLS"},
                     {.name = "--id", .value = "ID", .help = "The id of the instance; by default HOST:PORT"},
                     {.name = "--address",
                      .value = "IP",
                      .help = "Where callers reach it; by default MUSTER_ADDRESS, POD_IP, or the address towards the "
                              "nodes, unless the application listens only on another one"},
                     {.name = "--zone", .value = "ZONE", .help = "The zone of the instance"},
                     {.name = "--meta", .value = "KEY=VALUE", .help = "An entry of its metadata", .repeats = true},
                     {.name = "--drain",
                      .value = "TIME",
                      .help = "How long callers get to notice a SIGTERM; by default 6s"},
                     {.name = "--lease", .value = "TIME", .help = "How long it stays listed without a heartbeat"},
                     {.name = "--dry-run", .help = "Show the registration; send nothing and run nothing"}},
      .takes_program = true,
      .examples = {"muster register orders --port 8080 -- ./server",
                   "muster register cache --port 6379 --zone a --meta version=7"},
      .run = run_register};
}

}  // namespace muster::cli
