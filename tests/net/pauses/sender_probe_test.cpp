// Goal: the probe takes a sender for present only when it has acknowledged every byte.
// Method: a stream whose acknowledgements the test decides.
#include "server/net/pauses/sender_probe.hpp"

#include <catch2/catch.hpp>

namespace muster::test {
namespace {

struct ProbedStream final : net::ByteStream {
  Input read(std::span<char>) override { return {}; }
  std::optional<std::size_t> write(std::span<const iovec> pieces) override {
    if (sent.size() == breaks_after) return std::nullopt;
    sent.append(static_cast<const char*>(pieces[0].iov_base), pieces[0].iov_len);
    return pieces[0].iov_len;
  }
  std::size_t unacknowledged() const override { return acknowledges ? 0 : sent.size(); }
  void shut_down() override {}
  void reset_on_close() override {}
  int descriptor() const override { return -1; }
  std::string channel_binding() const override { return {}; }

  std::string sent;
  bool acknowledges = true;
  std::size_t breaks_after = SIZE_MAX;
};

TEST_CASE("a probe tells whether a sender waits", "[net]") {
  using Verdict = net::SenderProbe::Verdict;
  ProbedStream stream;
  net::SenderProbe probe;
  const auto verdict = [&] {
    Verdict out = Verdict::pending;
    for (int ticks = 0; ticks < 100 && out == Verdict::pending; ++ticks) out = probe.step(stream);
    return out;
  };
  SECTION("it waits") {
    CHECK(verdict() == Verdict::waits);
    CHECK(stream.sent == "HTTP");
    CHECK(probe.take_sent() == 4);
    CHECK(probe.take_sent() == 0);
  }
  SECTION("a proxy accepts the first bytes") {
    stream.breaks_after = 3;
    CHECK(verdict() == Verdict::gone);
  }
  SECTION("its host has vanished") {
    stream.acknowledges = false;
    CHECK(verdict() == Verdict::silent);
    CHECK(probe.take_sent() == stream.sent.size());
  }
}

}  // namespace
}  // namespace muster::test
