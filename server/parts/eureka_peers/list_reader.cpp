#include "server/parts/eureka_peers/list_reader.hpp"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "proto/eureka/batch.hpp"
#include "server/api/common/gateway_names.hpp"
#include "server/api/eureka/writes.hpp"

namespace muster::parts::eureka_peers {
namespace {

constexpr std::size_t list_bytes_max = 256 << 20;  // about 200,000 instances
constexpr std::chrono::seconds list_timeout{30};
constexpr std::chrono::seconds list_retry_pause{4};
// In renewal intervals. A server with clients sends a batch in each. If it has none, little needs watching.
constexpr unsigned intervals_to_comparison = 2;
constexpr unsigned intervals_after_agreement = 20;
constexpr std::chrono::milliseconds until_peers_are_merged{50};
constexpr std::size_t instances_per_turn = 250;

}  // namespace

struct ListReader::List {
  /// Runs in the background. Returns whether the body is a list.
  bool read(const std::string& body, const api::eureka::Settings& settings) {
    const auto listed = muster::eureka::read_listed_instances(body);
    if (!listed) return false;
    for (const std::string_view json : *listed) {
      auto instance = api::eureka::read_listed_instance(json, settings);
      if (auto* const command = std::get_if<core::Register>(&instance))
        instances.push_back(std::move(*command));
      else if (unreadable++ == 0)
        first_problem = std::get<std::string>(instance).substr(0, problem_bytes_max);
    }
    return true;
  }

  static constexpr std::size_t problem_bytes_max = 400;
  std::vector<core::Register> instances;
  std::size_t unreadable = 0;
  std::string first_problem;
  std::size_t taken = 0;
  std::size_t unknown = 0;  ///< of those that were taken
};

ListReader::ListReader(const Surroundings& surroundings, const ServiceUrl& url, const api::eureka::JavaServers& servers,
                       std::function<void()> finished)
    : surroundings_(surroundings),
      url_(url),
      servers_(servers),
      finished_(std::move(finished)),
      connection_(surroundings, url),
      alarm_(surroundings.loop) {}

void ListReader::read_if_due() {
  if (reading_ || surroundings_.registry.monotonic() < due_) return;
  reading_ = true;
  connection_.send({"apps/", "", list_timeout, list_bytes_max},
                   [this](http::Response response) { on_response(std::move(response)); });
}

void ListReader::postpone() {
  only_there_ = 0;
  if (!copied_) return;
  due_ = after_intervals(intervals_to_comparison);
  problem_.clear();
}

void ListReader::on_response(http::Response response) {
  connection_.disconnect();
  if (response.status != 200) return finish(Connection::problem_of(response));
  list_ = std::make_shared<List>();
  const auto body = std::make_shared<const std::string>(std::move(response.body));
  const bool accepted = surroundings_.background.submit(
      [list = list_, body, settings = surroundings_.apis.eureka().settings()] { return list->read(*body, settings); },
      [this, alive = std::weak_ptr(alive_)](std::optional<bool> is_list) {
        if (alive.expired()) return;
        if (!is_list) return finish("this node lacks the memory to read its list");
        *is_list ? take_some() : finish("its response is not a list of applications in JSON");
      });
  if (!accepted) finish("this node is too busy to read it");
}

/// Takes the list in parts, so that other requests do not wait.
void ListReader::take_some() {
  if (!surroundings_.registry.core().may_import()) return alarm_.set(until_peers_are_merged, [this] { take_some(); });
  List& list = *list_;
  for (const std::size_t end = std::min(list.taken + instances_per_turn, list.instances.size()); list.taken < end;
       ++list.taken) {
    core::Register& command = list.instances[list.taken];
    if (!had_instances_) {
      if (copy_if_unknown(std::move(command))) ++list.unknown;
    } else if (is_only_there(command) && list.unknown++ == 0) {
      example_ = command.key.service + "/" + command.key.id;
    }
  }
  if (list.taken < list.instances.size()) return alarm_.set(core::Monotonic(0), [this] { take_some(); });
  if (had_instances_)
    only_there_ = list.unknown;
  else if (!copied_ || !list.instances.empty())
    log_copy(list);
  const bool agrees = had_instances_ && only_there_ == 0;
  had_instances_ = had_instances_ || !list.instances.empty();
  copied_ = true;
  due_ = after_intervals(agrees ? intervals_after_agreement : intervals_to_comparison);
  finish({});
}

bool ListReader::copy_if_unknown(core::Register command) {
  if (surroundings_.registry.core().instance(command.key).entry) return false;
  const auto caller =
      connection_.caller(servers_.is_server(*command.payload) ? api::server_gateway : api::unknown_gateway);
  command.only_if_unknown = true;
  surroundings_.registry.execute(caller, std::move(command), [](const core::Outcome&) {});
  return true;
}

bool ListReader::is_only_there(const core::Register& listed) const {
  const core::EntryPtr known = surroundings_.registry.core().instance(listed.key).entry;
  return (!known || core::gateway_of(known->record) == api::unknown_gateway) && !servers_.is_server(*listed.payload);
}

void ListReader::log_copy(const List& list) const {
  const std::string peer = "eureka peer url=" + url_.text();
  surroundings_.inform(peer + " list copied instances=" + std::to_string(list.instances.size()) +
                       " new=" + std::to_string(list.unknown));
  if (list.unreadable > 0)
    surroundings_.warn(peer + " unreadable=" + std::to_string(list.unreadable) +
                       ": these instances of its list are left out. The first: " + list.first_problem);
}

core::Monotonic ListReader::after_intervals(unsigned count) const {
  return surroundings_.registry.monotonic() +
         count * std::chrono::seconds(surroundings_.apis.eureka().settings().native_interval_s);
}

void ListReader::finish(std::string problem) {
  if (!problem.empty() && problem_.empty())
    surroundings_.warn("eureka peer url=" + url_.text() + " list not read: " + problem);
  problem_ = std::move(problem);
  reading_ = false;
  list_.reset();
  if (!problem_.empty())
    due_ = copied_ ? after_intervals(intervals_to_comparison) : surroundings_.registry.monotonic() + list_retry_pause;
  finished_();
}

}  // namespace muster::parts::eureka_peers
