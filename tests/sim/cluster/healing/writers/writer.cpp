#include "tests/sim/cluster/healing/writers/writer.hpp"

#include <utility>

#include "tests/sim/cluster/healing/writers/requests.hpp"

namespace muster::sim::healing {
namespace {

/// A node may wait for a second before it responds to a write.
constexpr Time write_timeout = 2500ms;

void send_write(Client& client, const Call& call, const Client::Done& done) {
  const auto tell = [&client, done, what = call.method + ' ' + call.target, node = client.node()](const Reply& reply) {
    client.site().tell(client.address() + " got " + std::to_string(reply.status) + " from node " +
                       std::to_string(node) + " for " + what);
    done(reply);
  };
  client.send(call, tell, write_timeout);
}

}  // namespace

void insist(Client& client, const Call& call, const Written& done, bool was_unanswered) {
  send_write(client, call, [&client, call, done, was_unanswered](const Reply& reply) {
    if (reply.failed()) return client.after(400ms, [&client, call, done] { insist(client, call, done, true); });
    done(reply.ok() ? Fate::acknowledged : was_unanswered ? Fate::unknown : Fate::refused);
  });
}

Writer::Writer(Site& site, Instance instance, std::function<void()> registered)
    : instance_(std::move(instance)), client_(site, instance_.host), registered_(std::move(registered)) {
  if (instance_.proof == Proof::connection)
    connection_.open(registration_of(instance_, 0), [this](const Reply&) { on_registered(); });
  else
    register_now();
}

void Writer::register_now() {
  started_ms_ = SimClock().wall_ms(client_.site().now());
  insist(client_, registration_of(instance_, started_ms_), [this](Fate fate) {
    if (fate != Fate::acknowledged) return client_.after(interval, [this] { register_now(); });
    if (instance_.proof != Proof::check) renew_later();
    on_registered();
  });
}

void Writer::on_registered() {
  client_.site().tell(instance_.key() + " is registered at node " + std::to_string(client_.node()));
  if (registered_) std::exchange(registered_, nullptr)();
}

void Writer::renew_later() {
  client_.after(instance_.api == Api::nacos ? 5s : interval, [this] {
    if (instance_.api == Api::nacos) client_.move_to(client_.site().any_node());
    client_.send(heartbeat_of(instance_, started_ms_), [this](const Reply& reply) {
      const bool is_unknown =
          reply.status == 404 || reply.status == 410 || reply.body.find(":20404") != std::string::npos;
      is_unknown && !instance_.is_durable() ? register_now() : renew_later();
    });
  });
}

void Writer::kill() {
  client_.cancel();
  client_.move_to(client_.node());
}

void Writer::deregister(const Written& done) {
  client_.cancel();
  if (instance_.is_durable()) {
    const std::vector<std::size_t> nodes = client_.site().cluster().members();
    client_.move_to(client_.site().any_node());
    return remove_durable(done, {nodes.begin(), nodes.end()});
  }
  send_write(client_, deregistration_of(instance_, started_ms_), [this, done](const Reply& reply) {
    kill();
    done(reply.ok() ? Fate::acknowledged : Fate::unknown);
  });
}

void Writer::remove_durable(const Written& done, std::set<std::size_t> nodes_left) {
  insist(client_, deregistration_of(instance_, started_ms_),
         [this, done, left = std::move(nodes_left)](Fate fate) mutable {
           left.erase(client_.node());
           if (fate == Fate::acknowledged || left.empty()) return kill(), done(fate);
           client_.move_to(*left.begin());
           remove_durable(done, left);
         });
}

}  // namespace muster::sim::healing
