#include "server/net/peers/peers.hpp"

#include <algorithm>
#include <random>
#include <stdexcept>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/net/io/endpoint.hpp"
#include "server/net/peers/admission.hpp"
#include "server/net/peers/closing_links.hpp"
#include "server/net/peers/links.hpp"
#include "server/net/peers/refusals.hpp"

namespace muster::net {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;
using std::chrono::milliseconds;

constexpr milliseconds longest_tick{100};
constexpr milliseconds shortest_tick{5};
constexpr const char* secret_removed = "the secret of this link is no longer accepted";

milliseconds tick_for(const PeerOptions& options) {
  const milliseconds shortest = std::min(
      {options.link.silence, options.link.connect_timeout, options.link.greet_timeout, options.dial.delay_min});
  return std::clamp(shortest / 4, shortest_tick, longest_tick);
}

/// Both nodes log the reason. The other one receives its first 120 bytes.
LinkRefusal refusal_of_release(const std::string& other, const std::string& own) {
  return {RefusalCause::protocol,
          "release " + other + " cannot link with " + own +
              ": upgrade it to 0.7.0 first, or stop all nodes before you upgrade",
          EndCause::release_refused};
}

PeerInfo info_of(const LinkEntry& entry) {
  const PeerLink& link = *entry.link;
  const peer::Hello& hello = link.other();
  return {hello.origin,
          link.address(),
          hello.version,
          hello.capabilities,
          link.remote(),
          link.dialed(),
          link.handshake().link_key(),
          entry.client.address};
}

}  // namespace

class Peers::Impl final : public PeerLink::Owner, public std::enable_shared_from_this<Impl> {
 public:
  Impl(boost::asio::io_context& loop, PeerIdentity identity, PeerOptions options, Peers::Owner& owner)
      : loop_(loop),
        identity_(std::move(identity)),
        options_(options),
        owner_(owner),
        random_(std::random_device{}()),
        book_(options.dial, [this] { return std::uniform_real_distribution<>(0, 1)(random_); }),
        resolver_(loop),
        tick_(loop),
        drain_deadline_(loop),
        admission_(!identity_.secret.empty()),
        closing_(options.accepted_max),
        links_(identity_.origin.node, options.alive) {
    check(identity_);
    clock_.start(tick_for(options_));
  }

  void start() { wait_for_tick(); }
  void set_addresses(const std::vector<std::string>& addresses, bool keep_links);
  void set_secrets(std::string secret, std::vector<std::string> other_secrets) {
    identity_.secret = std::move(secret);
    identity_.other_secrets = std::move(other_secrets);
  }
  void set_networks(std::vector<model::IpNetwork> networks) { admission_.set_networks(std::move(networks)); }
  bool has_room() const { return !leaving_ && links_.accepted_and_up() < options_.accepted_max; }
  void accept(UpgradedConnection connection);
  PeerLink* find(model::Origin origin) const { return links_.up(origin); }
  PeersStatus status() const;
  std::uint64_t messages_received() const { return messages_received_; }
  void drain(milliseconds deadline, std::function<void()> done);
  void cut();

  std::optional<LinkRefusal> link_verified(PeerLink& link) override;
  void link_up(PeerLink& link) override;
  void link_received(PeerLink& link, std::string_view message) override;
  void link_flushed(PeerLink& link) override;
  void link_ended(PeerLink& link, const PeerLink::Ending& ending) override;

 private:
  LinkPtr make_link(Handshake handshake) {
    return std::make_shared<PeerLink>(loop_, clock_, options_.link, *this, std::move(handshake));
  }
  void dial(const Destination& to);
  void note_call_to_self(const PeerLink& accepted);
  void resolve(const model::PeerAddress& name);
  void wait_for_tick();
  void tick();
  void maintain_links();
  void maintain_links_later();
  void replace(PeerLink& old, const std::string& reason);
  void drop_unlisted();
  void finish_draining_if_empty();

  boost::asio::io_context& loop_;
  PeerIdentity identity_;
  const PeerOptions options_;
  Peers::Owner& owner_;
  std::minstd_rand random_;
  CoarseClock clock_;
  AddressBook book_;
  tcp::resolver resolver_;
  boost::asio::steady_timer tick_;
  boost::asio::steady_timer drain_deadline_;
  Admission admission_;
  Refusals refusals_;
  ClosingLinks closing_;
  Links links_;
  std::function<void()> drained_;
  std::uint64_t accepted_ = 0;  ///< number of accepted connections since start
  std::uint64_t messages_received_ = 0;
  bool leaving_ = false;
  bool maintenance_due_ = false;
  bool list_changed_ = false;
};

void Peers::Impl::set_addresses(const std::vector<std::string>& addresses, bool keep_links) {
  book_.set(addresses, clock_.now());
  list_changed_ = !keep_links;
  maintain_links_later();
}

/// Closes the links to nodes that were removed from the list. Does nothing before all new entries have been dialed:
/// until then, it is not known which nodes they lead to.
void Peers::Impl::drop_unlisted() {
  if (!list_changed_ || !book_.settled()) return;
  list_changed_ = false;
  const auto links = links_.up();
  for (const auto& [node, link] : links) {
    const bool by_address =
        !link->dialed() &&
        (!identity_.secret.empty() || book_.lists_address(links_.at(*link).from, port_of(link->other().address)));
    if (!by_address && !book_.lists_node(node)) link->finish(EndCause::removed_from_list, removed_from_list);
  }
}

void Peers::Impl::accept(UpgradedConnection connection) {
  error_code error;
  const auto from = plain(boost::asio::ip::make_address(connection.caller, error));
  const core::Caller client = connection.client ? *connection.client : core::Caller{connection.caller};
  const std::optional<LinkRefusal> bar = admission_.check_network(client);
  const bool listed = !bar && book_.lists_address(from, 0);
  const Links::Room room = links_.room_for(from, listed);
  if (room.to_close) {
    const LinkPtr closed = links_.remove(*room.to_close).link;
    closed->cut();
    refusals_.note(*closed,
                   {PeerLink::Ending::Kind::refused, "closed to make room for other connections", RefusalCause::room},
                   clock_.now());
  }
  if (!room.found)
    return refusals_.add({connection.caller, {}, 0, false, RefusalCause::room, "there was no room for it"},
                         clock_.now());
  peer::Hello hello = hello_of(identity_, own_end(connection.stream->descriptor()));
  if (listed || !identity_.secret.empty()) hello.neighbours = links_.addresses(peer::neighbours_max);
  Handshake handshake(Handshake::Role::accepted, std::move(hello), identity_.secret, identity_.other_secrets);
  if (bar || !admission_.may_show_details(book_)) handshake.withhold_details();
  if (bar) handshake.bar(*bar);
  const LinkPtr link = make_link(std::move(handshake));
  links_.add({link, std::nullopt, from, listed, ++accepted_, false, client});
  link->accept(std::move(connection));
}

void Peers::Impl::dial(const Destination& to) {
  std::optional<tcp::endpoint> own;
  if (const auto address = own_address_towards(to.endpoint)) own = tcp::endpoint(*address, port_of(identity_.address));
  peer::Hello hello = hello_of(identity_, own);
  admission_.prepare_call(hello);
  const std::string& secret = secret_to_try(identity_, book_.secrets_refused(to));
  Handshake handshake(Handshake::Role::dialed, std::move(hello), secret);
  // An address outside the networks is dialed too, since it may lead to this node itself.
  const core::Caller other{plain(to.endpoint.address()).to_string()};
  if (const auto bar = admission_.check_network(other)) handshake.bar(*bar);
  const LinkPtr link = make_link(std::move(handshake));
  links_.add({link, to, {}, true, 0, false, other});
  link->dial(to, identity_.tls);
}

void Peers::Impl::resolve(const model::PeerAddress& name) {
  resolver_.async_resolve(
      name.host, std::to_string(name.port), tcp::resolver::numeric_service,
      [weak = weak_from_this(), name](const error_code& error, const tcp::resolver::results_type& results) {
        const auto self = weak.lock();
        if (!self || self->leaving_) return;
        std::vector<tcp::endpoint> endpoints;
        for (const auto& result : results) endpoints.push_back(result.endpoint());
        self->book_.resolved(name, endpoints, error ? error.message() : std::string(), self->clock_.now());
        self->maintain_links();
      });
}

void Peers::Impl::wait_for_tick() {
  tick_.expires_after(clock_.period());
  tick_.async_wait([weak = weak_from_this()](const error_code& error) {
    const auto self = weak.lock();
    if (error || !self) return;
    self->clock_.tick();
    self->tick();
    self->wait_for_tick();
  });
}

void Peers::Impl::tick() {
  for (const LinkPtr& link : links_.all()) {
    link->check();
    if (!link->up()) continue;
    const std::optional<LinkRefusal> bar = admission_.check_network(links_.at(*link).client);
    if (!bar && accepts_secret(identity_, link->handshake().secret())) continue;
    const std::string reason = bar ? bar->reason : secret_removed;
    link->close(reason);
    link_ended(*link, {PeerLink::Ending::Kind::lost, reason});
  }
  maintain_links();
}

void Peers::Impl::maintain_links() {
  if (leaving_) return;
  drop_unlisted();
  for (const model::PeerAddress& name : book_.take_due_names(clock_.now())) resolve(name);
  for (const Destination& to : book_.take_due_endpoints(clock_.now())) dial(to);
}

void Peers::Impl::maintain_links_later() {
  if (std::exchange(maintenance_due_, true)) return;
  boost::asio::post(loop_, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->maintenance_due_ = false;
    self->maintain_links();
  });
}

std::optional<LinkRefusal> Peers::Impl::link_verified(PeerLink& link) {
  LinkEntry& entry = links_.at(link);
  if (entry.dialed) book_.answered(*entry.dialed, answer_of(link.other(), identity_.origin.node), clock_.now());
  if (leaving_) return LinkRefusal{RefusalCause::other, shutting_down, EndCause::shutting_down};
  if (entry.dialed && !book_.lists_endpoint(*entry.dialed))
    return LinkRefusal{RefusalCause::other, removed_from_list, EndCause::removed_from_list};
  if (!entry.dialed) {
    const auto refusal = admission_.check(link.other(), entry.from, book_, clock_.now());
    if (refusal && links_.up(link.other().origin))
      return LinkRefusal{RefusalCause::other, linked_already, EndCause::linked_already};
    if (refusal) return refusal;
  }
  if (!peer::has_supported_release(link.other())) return refusal_of_release(link.other().version, identity_.version);
  // This node dials a balancer to find further nodes, not to replace a link.
  const bool may_replace = !entry.dialed || book_.is_direct(*entry.dialed);
  auto refusal = links_.check(link, may_replace);
  entry.promised = !refusal;
  return refusal;
}

void Peers::Impl::link_up(PeerLink& link) {
  const LinkEntry entry = links_.at(link);
  const model::Origin other = link.other().origin;
  if (PeerLink* const present = links_.up(other.node)) {
    const std::uint64_t before = present->other().origin.boot;
    if (before > other.boot || (before == other.boot && present->dialed() != link.dialed() && !links_.wins(link))) {
      links_.remove(link);
      link.close(linked_already);
      closing_.add(link);
      if (entry.dialed)
        book_.ended(*entry.dialed,
                    {PeerLink::Ending::Kind::refused, linked_already, RefusalCause::other, EndCause::linked_already},
                    milliseconds(0), clock_.now());
      return;
    }
    replace(*present, before < other.boot ? "the node has restarted" : "another link between both nodes replaces it");
  }
  links_.set_up(entry.link);
  book_.node_up(other);
  refusals_.forget(other.node, link.remote());
  refusals_.forget(other.node, link.address());  // if the other node has dialed, `remote` has another port
  if (entry.dialed) book_.came_up(*entry.dialed, clock_.now());
  owner_.peer_up(info_of(entry));
}

void Peers::Impl::replace(PeerLink& old, const std::string& reason) {
  const model::Origin origin = old.other().origin;
  const milliseconds lasted = old.up_for();
  const LinkEntry out = links_.remove(old);
  old.close(reason);
  closing_.add(*out.link);
  if (out.dialed) book_.ended(*out.dialed, {PeerLink::Ending::Kind::lost, reason}, lasted, clock_.now());
  owner_.peer_down(origin, EndCause::other, reason);
}

void Peers::Impl::link_received(PeerLink& link, std::string_view message) {
  ++messages_received_;
  owner_.on_message(link.other().origin, message);
}

void Peers::Impl::link_flushed(PeerLink& link) {
  owner_.on_flushed(link.other().origin);
}

void Peers::Impl::link_ended(PeerLink& link, const PeerLink::Ending& ending) {
  const auto self = shared_from_this();
  const model::Origin origin = link.other().origin;
  const bool was_up = links_.up(origin.node) == &link;
  const milliseconds lasted = was_up ? link.up_for() : milliseconds(0);
  const LinkEntry out = links_.remove(link);
  closing_.add(*out.link);
  if (!out.dialed && ending.kind == PeerLink::Ending::Kind::ourselves) note_call_to_self(link);
  if (out.dialed) book_.ended(*out.dialed, ending, lasted, clock_.now());
  if (was_up) {
    book_.node_down(origin.node, clock_.now());
    if (ending.end_cause == EndCause::shutting_down) book_.node_left(origin.node, clock_.now());
    owner_.peer_down(origin, ending.end_cause, ending.reason);
  }
  if (ending.cause == RefusalCause::network)
    owner_.peer_barred(
        {origin, link.address(), link.other().version, {}, link.remote(), link.dialed(), {}, out.client.address});
  if (refusals_.note(link, ending, clock_.now())) owner_.peer_refused(link.remote(), ending.reason);
  finish_draining_if_empty();
}

/// The dialing end learns nothing from a hello without details, so the accepting end tells the address book.
void Peers::Impl::note_call_to_self(const PeerLink& accepted) {
  peer::Hello answer = accepted.handshake().own();
  answer.neighbours = links_.addresses(peer::neighbours_max);
  for (const auto& [link, entry] : links_.entries())
    if (entry.dialed && link->handshake().own().nonce == accepted.other().nonce)
      book_.answered(*entry.dialed, answer_of(answer, identity_.origin.node), clock_.now());
}

PeersStatus Peers::Impl::status() const {
  PeersStatus out;
  out.addresses = book_.status();
  out.discovered = book_.discovered();
  for (const auto& [node, link] : links_.up()) {
    out.links.push_back(link->status());
    // A balancer's address may lead to another node next time. So show the address that the node reported.
    const LinkEntry& entry = links_.entries().at(link.get());
    const std::string& own = link->other().endpoint;
    if (entry.dialed && !own.empty() && book_.is_balanced(*entry.dialed)) out.links.back().address = own;
  }
  out.refusals = refusals_.status(clock_.now());
  out.refusal_counts = refusals_.counts();
  return out;
}

void Peers::Impl::drain(milliseconds deadline, std::function<void()> done) {
  leaving_ = true;
  drained_ = std::move(done);
  resolver_.cancel();
  drain_deadline_.expires_after(deadline);
  drain_deadline_.async_wait([weak = weak_from_this()](const error_code& error) {
    const auto self = weak.lock();
    if (error || !self) return;
    for (const LinkPtr& link : self->links_.all()) {
      if (!self->links_.contains(*link)) continue;
      link->cut();
      self->link_ended(*link, {PeerLink::Ending::Kind::lost, "it did not read the remaining messages in time"});
    }
  });
  boost::asio::post(loop_, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    for (const LinkPtr& link : self->links_.all()) link->finish(EndCause::shutting_down, shutting_down);
    self->finish_draining_if_empty();
  });
}

void Peers::Impl::finish_draining_if_empty() {
  if (!leaving_ || !drained_ || !links_.empty()) return;
  drain_deadline_.cancel();
  boost::asio::post(loop_, std::exchange(drained_, nullptr));
}

void Peers::Impl::cut() {
  leaving_ = true;
  drained_ = nullptr;
  resolver_.cancel();
  tick_.cancel();
  drain_deadline_.cancel();
  for (const LinkPtr& link : links_.clear()) link->cut();
}

Peers::Peers(boost::asio::io_context& loop, PeerIdentity identity, PeerOptions options, Owner& owner)
    : impl_(std::make_shared<Impl>(loop, std::move(identity), options, owner)) {
  impl_->start();
}

Peers::~Peers() {
  impl_->cut();
}

void Peers::set_addresses(std::vector<std::string> addresses, bool keep_links) {
  impl_->set_addresses(addresses, keep_links);
}

void Peers::set_secrets(std::string secret, std::vector<std::string> other_secrets) {
  impl_->set_secrets(std::move(secret), std::move(other_secrets));
}

void Peers::set_networks(std::vector<model::IpNetwork> networks) {
  impl_->set_networks(std::move(networks));
}

std::uint64_t Peers::messages_received() const {
  return impl_->messages_received();
}

bool Peers::has_room() const {
  return impl_->has_room();
}

void Peers::accept(UpgradedConnection connection) {
  impl_->accept(std::move(connection));
}

std::optional<std::uint64_t> Peers::send(model::Origin to, Message message) {
  PeerLink* const link = impl_->find(to);
  return link ? link->send(std::move(message)) : std::nullopt;
}

void Peers::refuse(model::Origin peer, std::string_view reason) {
  if (PeerLink* const link = impl_->find(peer)) link->refuse(reason);
}

std::uint64_t Peers::flushed(model::Origin peer) const {
  const PeerLink* const link = impl_->find(peer);
  return link ? link->flushed() : 0;
}

std::size_t Peers::queued(model::Origin peer) const {
  const PeerLink* const link = impl_->find(peer);
  return link ? link->status().queue_bytes : 0;
}

PeersStatus Peers::status() const {
  return impl_->status();
}

void Peers::drain(milliseconds deadline, std::function<void()> done) {
  impl_->drain(deadline, std::move(done));
}

}  // namespace muster::net
