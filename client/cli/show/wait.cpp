#include <algorithm>
#include <utility>

#include "client/cli/duration.hpp"
#include "client/cli/output.hpp"
#include "client/cli/selection.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/service_rows.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/show/watched_service.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::chrono::milliseconds wait_tick(250);

/// Decides whether the reserves of the awaited service count.
class ReserveRule {
 public:
  ReserveRule(const Arguments& arguments, std::int64_t wanted)
      : service_(arguments.text("SERVICE")), is_named_(names_reserves(arguments)), wanted_(wanted) {}

  /// Asks the node only while the answer matters, and at most once a second.
  bool counts_reserves(Session& session, const WatchedService& watched) {
    if (is_named_) return true;
    if (wanted_ == 0 || watched.has_seen_own()) return false;
    const auto now = std::chrono::steady_clock::now();
    if (!watched.synced() || watched.up(/*counts_reserves=*/true) == 0 || now < next_question_)
      return has_only_reserves_;
    next_question_ = now + std::chrono::seconds(1);
    try {
      has_only_reserves_ = has_only_reserves(read_service_row(session, service_));
    } catch (const Failure& failure) {
      if (failure.code() != exit_no_node) throw;
      has_only_reserves_ = false;
    }
    return has_only_reserves_;
  }

 private:
  std::string service_;
  bool is_named_;
  std::int64_t wanted_;
  bool has_only_reserves_ = false;
  std::chrono::steady_clock::time_point next_question_;
};

std::string state_of_wait(const Session& session, const WatchedService& watched, const std::string& service,
                          bool counts_reserves) {
  if (!watched.synced()) return "no node responds";
  const bool leaves_out_reserves = !counts_reserves && std::ranges::any_of(watched.instances(), is_reserve);
  const std::string state = shown_service(service) + " has " + counted(watched.up(counts_reserves), "instance") +
                            " UP" + (leaves_out_reserves ? ", apart from its reserve" : "");
  return session.isolated() ? state + ", but only an isolated node says so" : state;
}

/// A mistyped service has no instance UP, so `wait --up 0 && reboot` would go ahead.
void check_awaited_name(Session& session, const std::string& service, std::int64_t wanted) {
  const auto response = session.admin().instances({{"service", service}, {"limit", "0"}});
  if (!response) return;
  const Document page = Document::parse(response->body);
  const std::string doubt = doubt_in(page, service);
  if (doubt.empty()) return;
  if (wanted == 0 && page["suggestion"]) throw Failure(exit_failed, doubt);
  note(doubt);
}

/// Explains the first instances that are not UP.
void note_obstacles(Session& session, const std::string& service, bool counts_reserves) {
  Admin::Query query{{"service", service}, {"status", "DOWN,STARTING,OUT_OF_SERVICE,UNKNOWN"}, {"limit", "3"}};
  if (!counts_reserves) query.emplace_back("reserve", "false");
  const auto response = session.admin().instances(query);
  if (!response) return;
  for (const Document& instance : Document::parse(response->body)["instances"].items())
    note(name_of(instance) + ": " + reason_of(instance));
}

int wait_for_service(const Arguments& arguments) {
  const std::int64_t wanted = arguments.number("--up", 0, 1'000'000).value_or(1);
  const std::chrono::milliseconds timeout = arguments.duration("--timeout").value_or(std::chrono::seconds(60));
  const std::string service = arguments.text("SERVICE");
  Session session(arguments);
  WatchedService watched(session, service);
  const auto end = std::chrono::steady_clock::now() + timeout;
  const auto left = [&] {
    return std::chrono::ceil<std::chrono::milliseconds>(end - std::chrono::steady_clock::now());
  };
  Progress progress;
  bool checked_name = false;
  bool reached = false;
  ReserveRule rule(arguments, wanted);
  bool counts_reserves = false;
  // With a timeout of 0, the first response decides.
  const auto undecided = [&] { return timeout.count() == 0 && !watched.synced() && !watched.outage(); };
  while (!reached && (left().count() > 0 || undecided())) {
    watched.changes(undecided() ? wait_tick : std::min(left(), wait_tick));
    if (watched.synced() && !std::exchange(checked_name, true) && watched.instances().empty()) {
      progress.clear();
      check_awaited_name(session, service, wanted);
    }
    counts_reserves = rule.counts_reserves(session, watched);
    const std::int64_t up = watched.up(counts_reserves);
    reached = watched.synced() && !session.isolated() && (wanted == 0 ? up == 0 : up >= wanted);
    if (reached) break;
    progress.show(state_of_wait(session, watched, service, counts_reserves) + "; waiting for " +
                  std::to_string(wanted) + ", " + duration_text(std::chrono::ceil<std::chrono::seconds>(left())) +
                  " left");
  }
  progress.clear();
  if (!watched.synced())
    throw failure_of(watched.outage().value_or(Error(ErrorKind::unavailable, "no node responded in time")));
  const std::string state = state_of_wait(session, watched, service, counts_reserves);
  if (session.json()) {
    session.print(Document::object({{"service", service},
                                    {"up", Document::whole(watched.up(counts_reserves))},
                                    {"wanted", Document::whole(wanted)},
                                    {"reached", Document::boolean(reached)}}));
  } else if (reached) {
    print_line(state + ".");
  }
  if (watched.up(counts_reserves) < wanted) {
    note_obstacles(session, service, counts_reserves);
    if (watched.up(/*counts_reserves=*/true) >= wanted) note("its reserve gets calls; --with-reserves counts it too");
  }
  if (!reached) throw Failure(exit_failed, "gave up waiting for " + std::to_string(wanted) + " UP: " + state);
  return exit_done;
}

}  // namespace

Command wait_command() {
  return {.name = "wait",
          .summary = "Wait until a service has enough instances UP",
          .description =
              "Exits with 1 after the timeout. It also waits while no node responds, or only an isolated one. With "
              "--up 0, an unknown service whose name resembles another is an error. Reserves count only for a "
              "service that has had no own instance here for a day, and not with --up 0.",
          .parameters = {{.name = "SERVICE", .help = "The service", .required = true},
                         {.name = "--up",
                          .value = "N",
                          .help = "At least this many; 1 by default. 0 waits until none is UP"},
                         {.name = "--timeout", .value = "TIME", .help = "60s by default. 0 looks only once"},
                         with_reserves_parameter()},
          .examples = {"muster wait orders --up 3 --timeout 2m"},
          .run = wait_for_service};
}

}  // namespace muster::cli
