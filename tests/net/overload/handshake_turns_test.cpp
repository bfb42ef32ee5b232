// Goal: a flood of TLS handshakes delays no other network, and no work is spent on clients that have left. Method: all
// handshakes wait before the loop runs, and the test notes the order of their steps.
#include <catch2/catch.hpp>

#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <list>
#include <string>
#include <vector>

#include "server/net/overload/handshake_turns.hpp"
#include "server/net/tls/tls_context.hpp"
#include "server/net/tls/tls_stream.hpp"
#include "tests/net/one_loop.hpp"

namespace muster::test {
namespace {

/// Handshakes without sockets. Each step appends a letter to `order`.
struct LetteredSteps {
  struct Step final : net::HandshakeTurns::Waiting {
    explicit Step(std::chrono::steady_clock::time_point connected) : Waiting(connected) {}
    void on_turn() override { action(); }
    std::function<void()> action;
  };

  Step& add(char letter, std::uint64_t network, bool begun = false, const std::function<void()>& then = {}) {
    Step& step = steps.emplace_back(connected);
    step.action = [this, letter, then] {
      order += letter;
      if (then) then();
    };
    turns->add(step, network, begun);
    return step;
  }
  std::string run() {
    loop.run();
    return order;
  }

  boost::asio::io_context loop{1};
  std::shared_ptr<net::Precedence> precedence = std::make_shared<net::Precedence>();
  std::shared_ptr<net::HandshakeTurns> turns = std::make_shared<net::HandshakeTurns>(loop, precedence);
  std::list<Step> steps;
  std::string order;
  /// Of the next steps. In the future, so that none becomes late while a test runs.
  std::chrono::steady_clock::time_point connected = std::chrono::steady_clock::now() + std::chrono::hours(1);
};

std::string written_to(BIO* memory) {
  std::string text(BIO_ctrl_pending(memory), '\0');
  BIO_read(memory, text.data(), static_cast<int>(text.size()));
  return text;
}

net::TlsContextPtr self_signed_context() {
  const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"),
                                                           EVP_PKEY_free);
  const std::unique_ptr<X509, void (*)(X509*)> certificate(X509_new(), X509_free);
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -3600);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), 3600);
  X509_set_pubkey(certificate.get(), key.get());
  REQUIRE(X509_sign(certificate.get(), key.get(), EVP_sha256()) > 0);
  const std::unique_ptr<BIO, int (*)(BIO*)> memory(BIO_new(BIO_s_mem()), BIO_free);
  PEM_write_bio_X509(memory.get(), certificate.get());
  PEM_write_bio_PrivateKey(memory.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  const std::string both = written_to(memory.get());
  return std::get<net::TlsContextPtr>(net::TlsContext::for_server({both, both, std::nullopt}));
}

std::string tls_client_hello() {
  const std::unique_ptr<SSL, void (*)(SSL*)> client(SSL_new(net::TlsContext::for_peers().native()), SSL_free);
  SSL_set_bio(client.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_connect(client.get());
  return written_to(SSL_get_wbio(client.get()));
}

struct ServerWithTls final : api::Handler {
  ServerWithTls() {
    one.server->set_tls(self_signed_context());
    one.server->on_closed([this](std::uint64_t connection, bool) { closed.push_back(connection); });
  }
  void handle(const api::Request&, api::Responder& responder) override { responder.respond({}); }

  std::vector<std::uint64_t> closed;  ///< connections are numbered from 1
  OneLoop one{*this};
};

}  // namespace

TEST_CASE("networks take turns with their handshakes") {
  LetteredSteps all;
  for (int i = 0; i < 5; ++i) all.add('a', 1);
  for (int i = 0; i < 2; ++i) all.add('b', 2);
  CHECK(all.run() == "aababaa");
}

TEST_CASE("a flood from many networks delays neither a new network nor one whose request was admitted") {
  const bool admitted = GENERATE(true, false);
  const bool begun = GENERATE(true, false);
  LetteredSteps all;
  std::uint64_t answered = 0;  // comes back one step later
  std::function<void(std::uint64_t)> flood = [&](std::uint64_t network) {
    all.add('f', network, begun, [&, network] {
      if (all.order.size() == 300) all.add('1', 1'000, begun);
      if (all.order.size() == 310 && admitted) all.turns->note_admitted(1'000);
      if (all.order.size() == 320) all.add('2', 1'000, begun);
      if (all.order.size() < 500 && answered != 0) flood(answered);
      answered = network;
    });
  };
  for (std::uint64_t network = 1; network <= 100; ++network) flood(network);
  const std::string order = all.run();
  CHECK(order.find('1') == 300);
  CHECK(order.find('2') <= (admitted ? 320U : 420U));  // at once, or within one lap
  CHECK((order.find('2') > 320) == !admitted);
}

TEST_CASE("a network keeps its place if its client gives up and tries again") {
  LetteredSteps all;
  all.add('x', 1);
  all.add('b', 2);
  all.add('c', 3);
  all.steps.pop_front();
  all.add('a', 1);
  CHECK(all.run() == "acb");
}

TEST_CASE("the oldest and the newest handshake of a network alternate") {
  LetteredSteps all;
  for (const char letter : std::string("abcde")) all.add(letter, 1);
  CHECK(all.run() == "aebdc");
}

TEST_CASE("a server that is behind takes the newest handshakes, but not only them") {
  LetteredSteps all;
  all.precedence->set_behind(true);
  for (const char letter : std::string("abcdefghijk")) all.add(letter, 1);
  CHECK(all.run() == "akjihgfebdc");
}

TEST_CASE("at a server that is behind, a client that gives up and tries again is the newest") {
  LetteredSteps all;
  all.precedence->set_behind(true);
  all.add('x', 1);
  all.add('b', 2);
  all.add('c', 3);
  all.steps.pop_front();
  all.add('a', 1);
  CHECK(all.run() == "bac");
}

TEST_CASE("only at a server that is behind, old connections get one step in sixteen and the spare ones") {
  const bool behind = GENERATE(true, false);
  LetteredSteps all;
  all.precedence->set_behind(behind);
  for (int i = 0; i < 20; ++i) all.add('n', 1);
  all.connected -= std::chrono::hours(2);
  for (int i = 0; i < 3; ++i) all.add('o', 2, /*begun=*/true);
  CHECK(all.run() == (behind ? "nnnnnnnnnnnnnnnonnnnnoo" : "ooonnnnnnnnnnnnnnnnnnnn"));
}

TEST_CASE("at an overloaded server, patient clients get every other step, oldest first") {
  const bool share_a_network = GENERATE(true, false);
  LetteredSteps all;
  all.precedence->set_behind(true);
  std::uint64_t network = 1;
  all.connected -= std::chrono::hours(2);
  for (const char letter : std::string("xabcd")) all.add(letter, share_a_network ? 1 : ++network);
  all.steps.pop_front();
  all.connected += std::chrono::hours(2);
  for (int i = 0; i < 6; ++i) all.add('n', share_a_network ? 1 : ++network);
  CHECK(all.run() == "anbncndnnn");
}

TEST_CASE("a patient client waits neither for a patient flood, nor again after its second hello") {
  LetteredSteps all;
  all.precedence->set_behind(true);
  all.connected -= std::chrono::hours(2);
  for (int i = 0; i < 100; ++i) all.add('f', 1);
  LetteredSteps::Step* patient = nullptr;
  patient = &all.add('p', 2, /*begun=*/false, [&] {
    if (patient != nullptr) all.turns->add(*std::exchange(patient, nullptr), 2, /*begun=*/true);
  });
  all.connected += std::chrono::hours(2);
  for (std::uint64_t network = 3; network < 100; ++network) all.add('n', network);
  CHECK(all.run().substr(0, 10) == "fnfnpnfnpn");
}

TEST_CASE("handshakes that have begun go first, but do not stop new ones") {
  LetteredSteps all;
  for (int i = 0; i < 4; ++i) all.add('n', 1);
  for (int i = 0; i < 9; ++i) all.add('b', 2, /*begun=*/true);
  CHECK(all.run() == "bbbbnbbbbnbnn");
}

TEST_CASE("a handshake waits once, and not after its end") {
  LetteredSteps all;
  all.turns->add(all.add('a', 1), 1, false);
  all.add('b', 2);
  all.steps.pop_back();
  CHECK(all.run() == "a");
}

TEST_CASE("new networks without end starve nobody") {
  LetteredSteps all;
  std::uint64_t last = 2;
  std::function<void()> next = [&] {
    if (++last < 100) all.add('n', last, false, next);
  };
  for (int i = 0; i < 3; ++i) all.add('a', 1);
  all.add('b', 2);
  for (int i = 0; i < 3; ++i) next();
  CHECK(all.run().find_last_of("ab") < 10);
}

TEST_CASE("a server takes the handshake of another address before most of a flood") {
  constexpr std::size_t flood = 300;
  ServerWithTls server;
  const std::string hello = tls_client_hello() + "no record";  // the server closes right after its first step
  std::vector<Client> clients;
  for (std::size_t i = 0; i < flood; ++i) clients.emplace_back(server.one.port()).send(hello);
  // Not the last one, which would also be early as the newest of the flood's network.
  clients.emplace_back(server.one.port(), 0, "127.0.0.2").send(hello);
  for (std::size_t i = 0; i < flood; ++i) clients.emplace_back(server.one.port()).send(hello);
  REQUIRE(server.one.until([&] { return server.closed.size() == clients.size(); }));
  const auto before = std::find(server.closed.begin(), server.closed.end(), flood + 1) - server.closed.begin();
  CHECK(static_cast<std::size_t>(before) < flood / 2);
  CHECK(clients.front().read_some().front() == hello.front());
}

TEST_CASE("a server that asks for another hello has not sent its key yet") {
  const std::unique_ptr<SSL, void (*)(SSL*)> client(SSL_new(net::TlsContext::for_peers().native()), SSL_free);
  char groups[] = "P-384:X25519";  // the server wants the second
  SSL_ctrl(client.get(), SSL_CTRL_SET_GROUPS_LIST, 0, groups);
  int ends[2];
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
  const net::TcpStream closes_client_end(ends[0]);
  SSL_set_fd(client.get(), ends[0]);
  net::TlsStream server(*self_signed_context(), std::make_unique<net::TcpStream>(ends[1]));
  for (const bool second_hello : {false, true}) {
    SSL_connect(client.get());
    REQUIRE(server.handshake().progress == net::TlsStream::Progress::wants_input);
    CHECK(server.has_sent_key() == second_hello);
  }
}

TEST_CASE("a client that has left before its turn gets no handshake") {
  ServerWithTls server;
  Client client(server.one.port());
  client.send(tls_client_hello());
  client.shut_down();
  REQUIRE(server.one.until([&] { return !server.closed.empty(); }));
  CHECK(client.is_closed());
}

}  // namespace muster::test
