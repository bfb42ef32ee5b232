#include "server/app/start_inputs.hpp"

#include <filesystem>
#include <utility>
#include <variant>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "server/app/events/audit.hpp"
#include "server/app/settings/exposure.hpp"
#include "server/app/settings/peers_file_watch.hpp"
#include "server/parts/interface/all_keys.hpp"
#include "server/parts/parts.hpp"
#include "server/store/data_directory.hpp"

namespace muster::app {
namespace {

/// Such as "listen: 127.0.0.1:8761".
std::string named_setting(const config::Settings& settings, std::string_view key) {
  return std::string(key) + ": " + std::get<std::string>(config::find_key(key, parts::all_keys())->read(settings));
}

/// Finds an address that is not of this host, and a port that needs privileges. The port may be in use: by the node
/// that is to be restarted. A socket that is only bound keeps no other from listening.
void check_binding(const std::string& setting, const ListenAddress& listen) {
  namespace ip = boost::asio::ip;
  const ip::tcp::endpoint endpoint(ip::make_address(listen.address), listen.port);
  boost::asio::io_context context;
  ip::tcp::acceptor socket(context);
  boost::system::error_code error;
  socket.open(endpoint.protocol(), error);
  if (!error) socket.set_option(ip::tcp::acceptor::reuse_address(true), error);
  if (!error) socket.bind(endpoint, error);
  if (error && error != boost::asio::error::address_in_use)
    throw StartRefused(setting + ": cannot listen: " + error.message());
}

/// May block on the system's resolver.
ListenAddress listen_address_of(const config::Settings& settings, std::string_view key) {
  namespace ip = boost::asio::ip;
  const auto listen = std::get<std::string>(config::find_key(key, parts::all_keys())->read(settings));
  const auto endpoint = config::parse_endpoint(listen);
  if (!endpoint) throw StartRefused(std::string(key) + ": " + listen + " is not HOST:PORT");
  boost::system::error_code error;
  ip::address address = ip::make_address(endpoint->host, error);
  if (error) {
    boost::asio::io_context context;
    ip::tcp::resolver resolver(context);
    const auto found = resolver.resolve(endpoint->host, "", error);
    if (error || found.empty())
      throw StartRefused(std::string(key) + ": " + endpoint->host + " cannot be resolved: " + error.message());
    address = found.begin()->endpoint().address();
    for (const auto& one : found)
      if (address.is_v6() && one.endpoint().address().is_v4()) address = one.endpoint().address();
  }
  return ListenAddress{address.to_string(), endpoint->port, address.is_loopback()};
}

/// Whether a socket on the first address also takes the port on the second.
bool includes_address(const ListenAddress& first, const ListenAddress& second) {
  const auto one = boost::asio::ip::make_address(first.address), other = boost::asio::ip::make_address(second.address);
  return one == other || (one.is_unspecified() && (one.is_v6() || other.is_v4()));
}

void check_ports_differ(const config::Settings& settings, const ListenAddress& listen, const parts::PartKind& kind,
                        const ListenAddress& part) {
  if (listen.port == 0 || part.port == 0) return;
  if (listen.port != part.port && listen.port != part.port + kind.grpc_port_offset) return;
  if (!includes_address(listen, part) && !includes_address(part, listen)) return;
  std::string problem = named_setting(settings, "listen") + " and " + named_setting(settings, kind.listen_key) +
                        " both need port " + std::to_string(listen.port);
  if (listen.port != part.port) problem += ", since gRPC uses the port plus " + std::to_string(kind.grpc_port_offset);
  throw StartRefused(problem + "; choose another port for one of them");
}

/// Resolves and checks `listen`, and the addresses of the optional parts.
void read_addresses(const config::Settings& settings, StartInputs& out) {
  out.listen = listen_address_of(settings, "listen");
  std::vector<std::pair<std::string_view, ListenAddress>> all{{"listen", out.listen}};
  if (!out.listen.loopback) out.exposed_by = "listen";
  for (const parts::PartKind& kind : parts::Parts::configured(settings)) {
    if (kind.listen_key.empty()) continue;
    const ListenAddress part = listen_address_of(settings, kind.listen_key);
    check_ports_differ(settings, out.listen, kind, part);
    out.part_addresses[kind.listen_key] = {part.address, part.port};
    all.emplace_back(kind.listen_key, part);
    if (!part.loopback && !kind.only_reads && out.exposed_by.empty()) out.exposed_by = kind.listen_key;
  }
  if (const std::string problem = exposure_problem(settings, out.exposed_by); !problem.empty())
    throw StartRefused(problem);
  for (const auto& [key, address] : all) check_binding(named_setting(settings, key), address);
}

/// Without its list, a node would start alone and serve an empty registry.
void check_peers_file(const std::string& path) {
  if (path.empty()) return;
  const std::string problem = PeersFileWatch::problem_of(path);
  if (!problem.empty())
    throw StartRefused("cluster.peers_file " + path + " " + problem +
                       "; it must have one URL per line, and the user that musterd runs as must be able to read it");
}

}  // namespace

StartInputs read_start_inputs(const config::Settings& settings) {
  StartInputs out;
  read_addresses(settings, out);
  out.secrets = ClusterSecrets::read(settings.cluster);
  for (const std::string& problem : {out.secrets.own.problem, out.secrets.accepted.problem})
    if (!problem.empty()) throw StartRefused(problem);
  check_peers_file(settings.cluster.peers_file);
  out.credentials = Credentials::read(settings);
  const std::string audit = settings.audit.file.empty() ? "" : Audit::problem_of(settings.audit.file);
  const std::string data = settings.data_dir.empty() ? "" : store::DataDirectory::problem_of(settings.data_dir);
  for (const std::string& problem : {out.credentials.tokens.problem, out.credentials.tls.problem,
                                     out.credentials.checks.problem, audit, data, parts::Parts::problem_of(settings)})
    if (!problem.empty()) throw StartRefused(problem);
  return out;
}

std::string next_start_problem(const config::Settings& settings) {
  std::error_code ignored;
  for (const config::Key& key : parts::all_keys())
    if (key.name.ends_with("_file") && std::filesystem::is_fifo(std::get<std::string>(key.read(settings)), ignored))
      return {};
  try {
    read_start_inputs(settings);
    return {};
  } catch (const StartRefused& refused) {
    return refused.what();
  }
}

}  // namespace muster::app
