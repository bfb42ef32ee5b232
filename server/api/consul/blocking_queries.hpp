#pragma once

#include <cstdint>
#include <list>
#include <memory>

#include "proto/consul/index.hpp"
#include "server/api/consul/lists.hpp"
#include "server/api/watch/watch_hub.hpp"

namespace muster::api::consul {

/// How long the request may wait. Responds, and returns nothing, if its parameter `wait` is invalid.
std::optional<core::Monotonic> read_wait(const Exchange& exchange);
void refuse_waiting(const Exchange& exchange, const char* limit);

/// Responds to requests for lists, at once or when the list has changed.
/// A request waits only while the list has the hash that its wire::Index has.
class BlockingQueries {
 public:
  /// The references must outlive this object.
  BlockingQueries(Registry& registry, WatchHub& hub, Lists& lists)
      : registry_(registry), hub_(hub), lists_(lists), started_s_(wire::index_seconds(registry.wall_ms())) {}

  /// Reads the parameters `index` and `wait`.
  void ask(const Exchange& exchange, Question question);

 private:
  struct Client {
    Responder* responder = nullptr;
    Question question;
    std::string key;  ///< of the question
    wire::Index index;
    bool accepts_gzip = false;
    bool is_script = false;  ///< such as curl, and it has sent no index. Set only while lists may be incomplete
  };

  class Waiting final : public Waiter, public LongRequest {
   public:
    Waiting(BlockingQueries& all, const WatchNames& names, const std::string& identity, Client client);

    void serve() override;
    void on_client_gone() override { all_.waiting_.erase(in_list); }
    void on_drain() override;

    std::list<Waiting>::iterator in_list;
    core::Monotonic deadline{0};
    /// Of the answer that it waits to change, with all bits. None until that is encoded.
    std::optional<std::uint64_t> hash;
    std::optional<ListState> known_state;  ///< the last one whose answer had that hash

   private:
    BlockingQueries& all_;
    const WatchPlaces::Place place_;
    Client client_;
    const core::Monotonic since_;
  };

  void respond(const Client& client, const AnswerPtr& answer, bool has_changed);
  void respond_with_newest(Client client);
  bool is_isolated() const { return registry_.core().gauges().announces_isolation; }
  bool doubts_absence(const Client& client, const Answer& answer) const;

  Registry& registry_;
  WatchHub& hub_;
  Lists& lists_;
  const std::uint64_t started_s_;
  std::list<Waiting> waiting_;
};

}  // namespace muster::api::consul
