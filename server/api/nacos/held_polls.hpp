#pragma once

#include <list>
#include <memory>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/api/http/http.hpp"

namespace muster::api::nacos {

/// Long polls for configuration. Nothing ever changes, but a client polls again as soon as it has any response. So each
/// is held for a while, and then gets an empty one.
class HeldPolls final : Follower {
 public:
  explicit HeldPolls(Registry& registry) : registry_(registry), timer_(registry.subscribe(*this, nullptr)) {}
  HeldPolls(const HeldPolls&) = delete;
  HeldPolls& operator=(const HeldPolls&) = delete;

  void hold(Responder& responder);

 private:
  struct Poll final : LongRequest {
    Poll(HeldPolls& all, Responder& of_request, core::Monotonic end) : polls(all), responder(of_request), until(end) {}
    void on_client_gone() override { polls.polls_.erase(place); }
    void on_drain() override { finish(); }
    void finish();

    HeldPolls& polls;
    Responder& responder;
    const core::Monotonic until;
    std::list<Poll>::iterator place;
  };

  void on_changes(const std::vector<core::Change>&) override {}
  void on_time() override;

  Registry& registry_;
  std::list<Poll> polls_;  ///< oldest first
  const std::unique_ptr<Subscription> timer_;
};

}  // namespace muster::api::nacos
