#include <csignal>
#include <cstdio>
#include <exception>
#include <thread>
#include <utility>

#include "client/cli/terminal_text.hpp"
#include "client/sync/log.hpp"
#include "client/sync/muster_side/error_text.hpp"
#include "client/sync/program/main_loop.hpp"
#include "client/sync/program/once.hpp"
#include "client/sync/program/options.hpp"
#include "client/sync/program/status_server.hpp"
#include "client/sync/program/variables.hpp"

namespace muster::sync {
namespace {

std::vector<RegistryKind> registry_kinds() {
  std::vector<RegistryKind> kinds{etcd_kind()};
#ifdef MUSTER_SYNC_ZOOKEEPER
  kinds.push_back(zookeeper_kind());
#endif
  kinds.push_back(consul_kind());
  kinds.push_back(kubernetes_kind());
  kinds.push_back(regions_kind());
  return kinds;
}

int refuse_start(const Error& error) {
  std::fprintf(stderr, "muster-sync: %s\n", cli::escaped(error_text(error)).c_str());
  return exit_usage;
}

sigset_t stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  return signals;
}

/// Runs until SIGINT or SIGTERM, which all threads must block.
void run_until_signal(MainLoop& loop, News& news) {
  bool stopping = false;
  const std::jthread waiter([&](const std::stop_token& stop) {
    const sigset_t signals = stop_signals();
    const timespec second{1, 0};
    while (sigtimedwait(&signals, nullptr, &second) < 0)
      if (stop.stop_requested()) return;
    news.post([&] { stopping = true; });
  });
  while (!stopping) loop.turn();
  loop.hand_over();
  log_info("stopping; the copies stay until their leases end, unless you repeat the command with --remove");
}

int run_link(const Options& options) {
  const auto settings = read_muster_variables();
  if (!settings) return refuse_start(settings.error());
  const bool once = options.dry_run || options.remove;
  const sigset_t signals = stop_signals();
  if (!once) pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  WatchedNode watched;
  auto for_watch = Connection::create(*settings, watched);
  if (!for_watch) return refuse_start(for_watch.error());
  std::vector<Connection> connections;
  while (connections.size() < 5) {  // four for writes, and one for renewals
    auto connection = Connection::create(*settings, watched);
    if (!connection) return refuse_start(connection.error());
    connections.push_back(*std::move(connection));
  }
  Connection for_renewals = std::move(connections.back());
  connections.pop_back();

  const auto layout = options.layout->make(options.target.path);
  if (!layout) return refuse_start(layout.error());
  News news(options.link, **layout, {"muster", name_of(*options.registry)});
  const auto other = options.registry->open(options.target);
  if (!other) return refuse_start(other.error());
  Writer writer(std::move(connections), **other, options.registry->is_other_region);
  log_info("link " + options.link.name + ", layout " + options.layout->name);

  // A removal needs only the side that has the copies.
  if (!options.remove || options.link.writes.other) (*other)->watch(**layout, news);
  std::optional<MusterWatcher> watcher;
  if (!options.remove || options.link.writes.muster)
    watcher.emplace(*std::move(for_watch), watched, options.link.name, news);
  if (once) return run_once(options, news, writer) ? 0 : exit_failure;

  MainLoop loop(options.link, options.unreachable_limit, news, writer, std::move(for_renewals));
  std::jthread server;
  if (options.listen) {
    auto started = serve_status(options.listen->host, options.listen->port, [&] { return loop.status(); });
    if (!started) return refuse_start(started.error());
    server = *std::move(started);
    log_info("listening on http://" + address_of({.host = options.listen->host, .port = options.listen->port}));
  }
  run_until_signal(loop, news);
  return 0;
}

}  // namespace
}  // namespace muster::sync

int main(int count, char** words) {
  using namespace muster::sync;
  std::signal(SIGPIPE, SIG_IGN);
  try {
    const auto kinds = registry_kinds();
    const auto options = read_options(count, words, kinds);
    if (const int* code = std::get_if<int>(&options)) return *code;
    return run_link(std::get<Options>(options));
  } catch (const std::exception& error) {
    log_warning(std::string("stopping after an error: ") + error.what());
    return exit_failure;
  }
}
