#include "tests/sim/cluster/healing/writers/fleet.hpp"

#include "tests/sim/cluster/healing/writers/requests.hpp"

namespace muster::sim::healing {
namespace {

constexpr const char* operators_host = "10.0.7.1";
constexpr const char* unanswered = "a write got no response, and could not be repeated";

std::string subject_of(const Instance& instance) {
  return instance.api == Api::consul ? instance.host : instance.key();
}

}  // namespace

Fleet::Fleet(Site& site, Model& model, Time gap) : site_(site), model_(model), gap_(gap) {
  site_.listens = [this](const std::string& endpoint) {
    return model_.listens(endpoint) && !(endpoint.starts_with(ingress) && site_.now() < ingress_returns_);
  };
}

bool Fleet::begin_write(const Instance& instance, const std::string& what) {
  if (!busy_.insert(subject_of(instance)).second) return false;
  site_.tell(instance.key() + ' ' + what);
  return true;
}

void Fleet::end_write(const Instance& instance) {
  site_.after(gap_, [this, subject = subject_of(instance)] { busy_.erase(subject); });
}

void Fleet::start(const Instance& instance) {
  for (const auto& [key, other] : model_.records()) {
    const bool has_its_place =
        other.instance.service == instance.service && other.instance.endpoint() == instance.endpoint();
    if (other.registered &&
        (key == instance.key() ? other.runs || other.instance.proof != instance.proof : has_its_place))
      return;
  }
  if (!begin_write(instance, "starts at " + instance.endpoint() + " with weight " + std::to_string(instance.weight)))
    return;
  const bool returns = model_.records().contains(instance.key()) && !model_.records().at(instance.key()).registered;
  model_.start(instance);
  last_writers_[instance.key()] = &writers_.emplace_back(site_, instance, [this, instance, returns] {
    if (returns) model_.note_return(instance.key(), site_.now());
    end_write(instance);
  });
}

void Fleet::kill(const Instance& instance) {
  if (!model_.records().at(instance.key()).runs || !begin_write(instance, "is killed")) return;
  model_.stop(instance.key(), site_.now());
  last_writers_.at(instance.key())->kill();
  end_write(instance);
}

void Fleet::remove(const Instance& instance) {
  if (!model_.records().at(instance.key()).registered || !begin_write(instance, "deregisters")) return;
  model_.stop(instance.key(), site_.now());
  last_writers_.at(instance.key())->deregister([this, instance](Fate fate) {
    model_.unregister(instance.key());
    if (!instance.is_durable()) allow_for_lost_removal(instance.key());
    model_.remove(instance.key(), fate == Fate::acknowledged ? "" : unanswered);
    end_write(instance);
  });
}

/// A node stores the deregistration of a lease only within a second after its response. And above
/// `limits.tombstones`, it forgets one that a peer has yet to learn of.
void Fleet::allow_for_lost_removal(const std::string& key) {
  const bool may_be_forgotten =
      site_.cluster().machine(0).settings().limits.tombstones < core::CoreLimits{}.tombstones && !site_.has_all_links();
  site_.after(1s, [this, key, may_be_forgotten, kills = site_.kills(), before = model_.records().at(key).parts] {
    if (site_.kills() == kills && !may_be_forgotten) return;
    const char* const exemption = may_be_forgotten
                                      ? "a lease was deregistered during a partition, with room for only two tombstones"
                                      : "a node was killed within a second after the deregistration of a lease";
    for (const auto& [part, values] : before)
      for (const int value : values.possible)
        if (value != unset && (part == Part::weight || part == Part::eureka_status))
          model_.set(key, part, value, exemption);
  });
}

void Fleet::set(const Instance& instance, Part part, int value) {
  // Nacos's requests name an address and a port, so they could hit the other instance.
  if (part == Part::nacos_offline && model_.has_shared_its_place(instance)) return;
  const Call call = setting_of(instance, part, value);
  if (!begin_write(instance, "gets " + call.method + ' ' + call.target + ' ' + call.body)) return;
  Client& client = operators_.emplace_back(site_, call.port == Port::consul ? instance.host : operators_host);
  insist(client, call, [this, &client, instance, part, value](Fate fate) {
    if (fate == Fate::refused)
      ++refused_writes_;
    else
      model_.set(instance.key(), part, value, fate == Fate::acknowledged ? "" : unanswered);
    client.move_to(client.node());
    end_write(instance);
  });
}

void Fleet::imitate(Instance instance) {
  instance.api = Api::consul;
  instance.service = instance.team = "stranger";
  Client& client = operators_.emplace_back(site_, operators_host);
  insist(client, lookalike_of(instance),
         [&client, instance](Fate) { insist(client, drain_like_maintenance(instance), [](Fate) {}); });
}

void Fleet::give_up_durable_data() {
  model_.forget_parts();
  for (const auto& [key, record] : model_.records()) {
    if (!record.registered || !record.instance.is_durable()) continue;
    last_writers_.at(key)->kill();
    model_.stop(key, site_.now());
    model_.unregister(key);
  }
}

void Fleet::patch_often(const Instance& instance) {
  site_.tell(instance.key() + " is patched often");
  patch(operators_.emplace_back(site_, operators_host), instance, 210);
}

void Fleet::patch(Client& client, const Instance& instance, int left) {
  client.send(note_for(instance, left), [this, &client, instance, left](const Reply& reply) {
    if (reply.ok() && left > 1) patch(client, instance, left - 1);
  });
}

}  // namespace muster::sim::healing
