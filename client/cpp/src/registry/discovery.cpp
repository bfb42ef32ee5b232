#include "client/cpp/src/registry/discovery.hpp"

#include <algorithm>
#include <boost/asio/use_awaitable.hpp>
#include <nlohmann/json.hpp>

namespace muster::registry {

namespace {

constexpr const char* nodes_kind = "nodes";

}  // namespace

Discovery::Discovery(Engine& engine, std::function<void(const std::string& node)> responded)
    : Task(engine.loop, engine.environment), engine_(engine), responded_(std::move(responded)) {
  const auto document = engine.cache.read_now(std::string(nodes_file), nodes_kind);
  if (!document) return;
  auto nodes = texts_of(member(*document, "nodes"));
  engine.nodes.discover(nodes, "");
  saved_ = std::move(nodes);
}

void Discovery::ask_now() {
  due_ = Duration(0);
  wake();
}

boost::asio::awaitable<std::optional<Duration>> Discovery::step() {
  if (due_ <= environment_.now()) co_await discover();
  Duration next = due_;
  const bool written = co_await write();
  if (!written) next = std::min(next, schedule_.next());
  co_return std::max(next - environment_.now(), Duration(0));
}

boost::asio::awaitable<void> Discovery::discover() {
  Question question;
  question.path = "/v1/peers";
  question.problems = {"forbidden"};  // a token without the role `read` discovers no nodes
  const auto reply = co_await engine_.caller.ask(question, stop_);
  Duration period = engine_.settings.peers;
  if (!reply) {
    period = std::min<Duration>(engine_.settings.poll, period);  // ask again soon
  } else if (reply->document) {
    engine_.nodes.discover(texts_of(member(*reply->document, "nodes")), reply->node);
  }
  if (reply && !reply->isolated) responded_(reply->node);
  due_ = environment_.now() + environment_.spread(period, 0.8, 1.2);
}

/// Replaces the file if the nodes have changed. Returns false if the file still has to be written.
boost::asio::awaitable<bool> Discovery::write() {
  std::vector<std::string> nodes = engine_.nodes.order();
  std::sort(nodes.begin(), nodes.end());
  if (nodes == saved_ || engine_.nodes.discovered().empty()) co_return true;
  const Duration now = environment_.now();
  if (now < schedule_.next() && !stop_.requested()) co_return false;
  const std::string document = "{\"nodes\":" + compact(Json(nodes)) + "}";
  const bool written = co_await engine_.cache.write(std::string(nodes_file), nodes_kind, document);
  schedule_.tried(now, written);
  if (written) saved_ = std::move(nodes);
  co_return written;
}

boost::asio::awaitable<void> Discovery::finish() {
  co_await write();
}

}  // namespace muster::registry
