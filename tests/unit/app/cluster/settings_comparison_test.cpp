// Goal: nodes name the cluster-wide settings that differ between them, and warn only if that lasts. Method: two
// comparisons exchange their encoded digests, and the test sets the time.
#include "server/app/cluster/settings_comparison.hpp"

#include <catch2/catch.hpp>

#include "server/net/peers/handshake.hpp"

namespace muster {
namespace {

void use_tokens(app::SettingsComparison& node, const std::string& text, const config::Settings& settings = {}) {
  const auto tokens = std::get<api::Tokens>(api::Tokens::parse(text));
  node.set_own(settings, text.empty() ? nullptr : &tokens);
}

struct ComparingNodes {
  ComparingNodes() {
    for (app::SettingsComparison* node : {&here, &there}) {
      use_tokens(*node, "a cert:a read register:x register:y\nb cert:b read\n");
      node->link_up(other, "10.0.0.2:8761", peer::Code{});
    }
  }
  std::vector<std::string> differing() {
    for (const auto& [to, digests] : there.take_unsent())
      here.receive(other, peer::read_setting_digests(peer::write_greeting(digests)).value());
    return here.differences().at(other);
  }

  const model::Origin other{2, 1};
  app::SettingsComparison here, there;
};

}  // namespace

TEST_CASE_METHOD(ComparingNodes, "only what changes the results of clients counts as a difference") {
  CHECK(here.differences().empty());
  config::Settings settings;
  settings.listen = "10.0.0.2:1";
  settings.http.connections = 5;
  CHECK(differing().empty());
  use_tokens(there, "# mine\r\nb  cert:b read # too\r\n\r\na cert:a register:y register:x read", settings);
  CHECK(there.take_unsent().empty());
  settings.lease.doubled_leases = true;
  use_tokens(
      there,
      GENERATE("", "a cert:a read register:x\nb cert:b read", "a cert:a read register:x register:y\nb cert:b operate"),
      settings);
  CHECK(differing() == std::vector<std::string>{"access.tokens_file", "lease.doubled_leases"});
}

TEST_CASE_METHOD(ComparingNodes, "all that a tokens file says counts, under one name") {
  const std::string first = "a cert:Shop read\n", second = "b cert:shop register:x\n";
  use_tokens(here, first + second);
  use_tokens(there, first + "b cert:shop REGISTER:X,register:x");
  CHECK(differing().empty());
  for (const std::string& text :
       {first + "c cert:shop register:x", first + "b cert:shoP register:x", first + "b cert:shop register:y",
        first + "b cert:shop register:x read", first + "b cert:shop register:x operate",
        first + "b cert:shop register:x replicate", first + second + "c " + api::token_hash("c") + " replicate",
        second + first}) {  // the first of the two gets the name SHOP
    INFO(text);
    use_tokens(there, text);
    CHECK(differing() == std::vector<std::string>{"access.tokens_file"});
  }
}

TEST_CASE_METHOD(ComparingNodes, "the digests of release 0.7.0 differ only if its tokens do") {
  const std::string key(peer::Code{}.size(), '\0');
  const peer::Code code = net::keyed_digest(key, "access.tokens_file.whole=" + api::token_hash("cert:a\na read\n"));
  std::uint64_t digest = 0;
  for (std::size_t i = 0; i < sizeof digest; ++i) digest = digest << 8 | code[i];
  const bool has_tokens = GENERATE(true, false);
  peer::SettingDigests theirs{{{"access.tokens_file", 1}}};
  if (has_tokens) theirs.digests.insert({{"access.tokens_file.whole", digest}, {"access.pattern_matching", 1}});
  here.receive(other, theirs);
  const auto differs = [&](const char* tokens) {
    use_tokens(here, tokens);
    return !here.differences().at(other).empty();
  };
  CHECK(differs("a cert:a read") == !has_tokens);
  CHECK(differs("") == has_tokens);
  CHECK(differs("a cert:a read register:z"));
}

TEST_CASE_METHOD(ComparingNodes, "a difference gets one warning, once it has lasted") {
  const auto at = [](int seconds) { return app::SettingsComparison::Time(std::chrono::seconds(seconds)); };
  use_tokens(there, "c cert:c read");
  REQUIRE(differing().size() == 1);
  CHECK(here.take_new_warnings(at(0)).empty());
  use_tokens(here, "c cert:c read");
  CHECK(here.take_new_warnings(at(20)).empty());
  use_tokens(here, "d cert:d read");
  CHECK(here.take_new_warnings(at(40)).empty());
  CHECK(here.take_new_warnings(at(69)).empty());
  CHECK(here.warnings().empty());
  CHECK(here.take_new_warnings(at(70)).at(0).starts_with(
      "settings differ node=10.0.0.2:8761 settings=access.tokens_file:"));
  CHECK(here.take_new_warnings(at(200)).empty());
  CHECK(here.warnings().size() == 1);
  use_tokens(here, "c cert:c read");
  CHECK(here.take_new_warnings(at(201)).empty());
  CHECK(here.warnings().empty());
}

TEST_CASE_METHOD(ComparingNodes, "the digests of the same settings differ from link to link") {
  there.link_up(other, "", peer::Code{1});
  CHECK(differing().size() == here.take_unsent().at(other).digests.size());
}

}  // namespace muster
