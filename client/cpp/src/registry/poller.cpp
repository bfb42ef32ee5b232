#include <boost/asio/use_awaitable.hpp>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/cpp/src/registry/finder.hpp"
#include "client/cpp/src/registry/names.hpp"

namespace muster::registry {

namespace {

constexpr int events_limit = 1000;

}  // namespace

boost::asio::awaitable<bool> Finder::poll() {
  const Duration sent = environment_.now();
  const auto reply = co_await ask();
  if (!reply) co_return false;  // the caller has counted the failure
  ++engine_.caller.stats().polls;
  if (reply->status == 304) ++engine_.caller.stats().not_modified;
  Causes causes;
  if (!watched_ && view_.members().suspicious(reply->instances)) causes = co_await causes_at(reply->node);
  if (watched_) co_return true;  // a stream has begun to send the list meanwhile
  view_.accept(reply->instances, causes, environment_.now());
  view_.tag = reply->status < 400 ? reply->etag : "";
  publish();
  if (!reply->isolated) front_->confirm(sent, environment_.now());
  const std::size_t count = view_.members().preserved().size();
  if (!std::exchange(warned_of_loss_, count > 0) && count > 0) {
    environment_.log("preserving " + std::to_string(count) + " instances of " + service() + ": " + reply->node +
                     " no longer lists them, and may have lost its data");
  }
  co_return true;
}

void Finder::follow(const Instances& list, const Causes& causes, bool replaces_polls) {
  if (!same_instances(list, view_.last_response())) view_.tag.clear();
  view_.accept(list, causes, environment_.now());
  const bool preserves = !view_.members().preserved().empty();
  warned_of_loss_ = warned_of_loss_ && preserves;
  // Guards need to know when a list was asked for, which only polls can say.
  watched_ = replaces_polls && !preserves && !front_->guarded();
  polled_ = true;
  ready_limit_.cancel();
  ready_->happen();
  publish();
  if (view_.write_due().value_or(due_) < due_) wake();
}

void Finder::unwatch() {
  if (std::exchange(watched_, false)) publish();
}

void Finder::publish() {
  Published shown = view_.publish();
  shown.watched = watched_;
  if (const std::string warning = warned_of_weight_ ? "" : unreadable_weight(shown.content->endpoints);
      !warning.empty()) {
    warned_of_weight_ = true;
    environment_.log(service() + ": " + warning);
  }
  front_->publish(std::move(shown));
}

boost::asio::awaitable<Result<Reply>> Finder::ask() {
  Question question;
  question.tag = view_.tag;
  question.path = "/v1/services/" + escaped(service());
  question.problems.push_back("unknown-service");
  question.check = [](Reply& reply) -> Result<void> {
    if (reply.status == 304) return {};
    const Json none;
    auto instances = read_instances(reply.document ? *reply.document : none);
    if (!instances) return instances.error();
    reply.instances = std::move(*instances);
    reply.document.reset();  // the instances have all that is needed
    return {};
  };
  const Instances confirmed = question.tag.empty() ? Instances() : view_.last_response();  // by a 304
  auto reply = co_await engine_.caller.ask(question, stop_);
  if (reply && reply->status == 304) reply->instances = confirmed;
  co_return reply;
}

/// Returns the causes in the node's newest events. There are none if it does not respond.
boost::asio::awaitable<Causes> Finder::causes_at(std::string node) {
  Question question;
  question.only = std::move(node);
  question.path = "/v1/events?service=" + escaped(service()) + "&limit=" + std::to_string(events_limit);
  const auto reply = co_await engine_.caller.ask(question, stop_);
  Causes causes;
  if (!reply || !reply->document) co_return causes;
  const Json& events = member(*reply->document, "events");
  if (!events.is_array()) co_return causes;
  for (const Json& event : events) causes[text_of(member(event, "id"))] = text_of(member(event, "cause"));
  co_return causes;
}

}  // namespace muster::registry
