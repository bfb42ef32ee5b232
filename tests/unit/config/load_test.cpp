// Goal: the source with the highest rank wins, each value remembers its source, and an error says how to correct it.
// Method: the test passes all files and variables as texts.
#include <catch2/catch.hpp>

#include "config/load.hpp"
#include "server/parts/interface/all_keys.hpp"

using namespace muster::config;
using muster::parts::all_keys;

namespace {

Inputs file(std::string text) {
  Inputs inputs;
  inputs.file = File{"m.toml", std::move(text)};
  return inputs;
}

Loaded good(const Inputs& inputs) {
  auto result = load(inputs);
  if (const auto* problems = std::get_if<Problems>(&result)) FAIL(problems->front());
  return std::get<Loaded>(std::move(result));
}

std::string problem(const Inputs& inputs) {
  auto result = load(inputs);
  REQUIRE(std::holds_alternative<Problems>(result));
  std::string all;
  for (const std::string& line : std::get<Problems>(result)) all += line + "\n";
  return all;
}

std::string source(const Loaded& loaded, const char* key) {
  return to_string(loaded.sources.find(key)->second);
}

}  // namespace

TEST_CASE("without any source every key has its default, and the default is reported as the source") {
  const Loaded loaded = good({});
  CHECK(loaded.settings.listen == "127.0.0.1:8761");
  CHECK(loaded.sources.size() == general_keys().size());
  for (const auto& [key, from] : loaded.sources) CHECK(to_string(from) == "default");
}

TEST_CASE("flags beat environment, environment beats file, file beats default") {
  Inputs inputs =
      file("listen = \"127.0.0.1:1\"\n[lease]\ninterval_s = 10\nduration_s = 40\n[log]\nlevel = \"warn\"\n");
  Loaded loaded = good(inputs);
  CHECK(loaded.settings.listen == "127.0.0.1:1");
  CHECK(source(loaded, "listen") == "file m.toml:1");
  CHECK(source(loaded, "lease.duration_s") == "file m.toml:4");
  CHECK(source(loaded, "lease.duration_max_s") == "default");

  inputs.environment = {{"MUSTER_LISTEN", "127.0.0.1:2"}, {"MUSTER_LEASE_DURATION_S", "50"}};
  loaded = good(inputs);
  CHECK(loaded.settings.listen == "127.0.0.1:2");
  CHECK(loaded.settings.lease.defaults.duration_s == 50);
  CHECK(loaded.settings.lease.defaults.interval_s == 10);
  CHECK(source(loaded, "lease.duration_s") == "environment MUSTER_LEASE_DURATION_S");

  inputs.flags = {{"listen", "--listen", std::string("127.0.0.1:3")}};
  loaded = good(inputs);
  CHECK(loaded.settings.listen == "127.0.0.1:3");
  CHECK(source(loaded, "listen") == "flag --listen");
  CHECK(loaded.settings.log.level == "warn");
}

TEST_CASE("an entry of the peers may be a list") {
  Inputs inputs;
  inputs.flags = {{"cluster.peers", "--peer", Texts{"http://a/eureka/,http://b/eureka/", "c:1, d"}}};
  CHECK(good(inputs).settings.cluster.peers == Texts{"http://a/eureka/", "http://b/eureka/", "c:1", "d"});
  CHECK(good(inputs).warnings.empty());
  inputs.flags[0].value = Texts(33, "a,b");
  CHECK_THAT(problem(inputs), Catch::Contains("at most 64"));
  inputs.flags[0].value = Texts{"a", "http://b/eureka/,ftp://c"};
  CHECK_THAT(problem(inputs), Catch::Contains("must be a URL or HOST[:PORT]"));
}

TEST_CASE("a second secret needs a first, and a node announces only a URL that clients accept") {
  const std::string second = "[cluster]\naccepted_secret_file = \"f\"\n";
  CHECK_THAT(problem(file(second)), Catch::Contains("set cluster.secret or cluster.secret_file too"));
  CHECK_THAT(problem(file(second + "secret_file = \"g\"\naccepted_secret = \"long enough for it\"")),
             Catch::Contains("set only one of them"));
  for (const char* url :
       {"a:1", "http://a/eureka/", "http://u@a", "http://a,http://b", "http://0.0.0.0:1", "http://a:0"})
    CHECK_THAT(problem(file(std::string("[cluster]\nadvertise_url = \"") + url + "\"")),
               Catch::Contains("cluster.advertise_url"));
}

TEST_CASE("if only the duration is set, the interval is derived from it") {
  const Loaded loaded = good(file("[lease]\nduration_s = 40"));
  CHECK(loaded.settings.lease.defaults.interval_s == 13);
  CHECK(source(loaded, "lease.interval_s") == "default, a third of lease.duration_s");
  CHECK(good(file("[lease]\nduration_s = 2")).settings.lease.defaults.interval_s == 1);
  CHECK(good(file("[lease]\nduration_s = 40\ninterval_s = 20")).settings.lease.defaults.interval_s == 20);
  CHECK_THAT(problem(file("[lease]\nduration_s = 40\ninterval_s = 21")), Catch::Contains("at least two intervals"));
}

TEST_CASE("a list is a TOML array in the file, and separated by commas in the environment") {
  CHECK(good(file("[cluster]\npeers = [\"http://a:1\", \"http://b\"]")).settings.cluster.peers.size() == 2);
  Inputs inputs;
  inputs.environment = {{"MUSTER_CLUSTER_PEERS", " http://a:1 ,http://b:2,"}};
  CHECK(good(inputs).settings.cluster.peers == Texts{"http://a:1", "http://b:2"});
}

TEST_CASE("a value gives what was meant, in the file and in a variable") {
  struct Row {
    const char* key;
    std::string text;
    Value meant;
  };
  const Row rows[] = {
      {"insecure", " True ", true},
      {"insecure", "ON", true},
      {"eureka.delta", "no\r", false},
      {"lease.duration_s", "120", std::int64_t{120}},
      {"lease.duration_s", "\"120\"\r\n", std::int64_t{120}},
      {"lease.duration_s", "2 m", std::int64_t{120}},
      {"http.idle_timeout_ms", "30S", std::int64_t{30'000}},
      {"http.body_bytes", "2MiB", std::int64_t{2 << 20}},
      {"self_preservation.failing_percent", "20%", std::int64_t{20}},
      {"limits.instances", "+50_000", std::int64_t{50'000}},
      {"log.level", "   DEBUG   ", std::string("debug")},
      {"log.level", "Warning", std::string("warn")},
      {"listen", "'LocalHost:1' ", std::string("LocalHost:1")},
      {"data_dir", "/Data\r", std::string("/Data")},
      {"cluster.secret", "The Secret Of This Cluster\n", std::string("The Secret Of This Cluster")},
      {"access.anonymous_roles", "\"read, operate\"", Texts{"read", "operate"}},
      {"http.trusted_proxies", "::1,\r\n10.0.0.0/8\n", Texts{"::1", "10.0.0.0/8"}},
      {"http.trusted_proxies", "[\"::1\", '::2']", Texts{"::1", "::2"}},
      {"http.trusted_proxies", "[]", Texts{}},
      {"cluster.peers", "[::1]", Texts{"[::1]"}},
  };
  for (const Row& row : rows) {
    INFO(row.key << " = " << row.text);
    const Key& key = *find_key(row.key);
    Inputs variable;
    variable.environment = {{environment_name(key), row.text}};
    for (const Inputs& inputs : {variable, file(std::string(row.key) + " = " + to_toml(row.text))})
      CHECK(to_toml(key.read(good(inputs).settings)) == to_toml(row.meant));
  }
}

TEST_CASE("a file from any editor or template is read") {
  const Settings settings = good(file("\xef\xbb\xbf# a\rinsecure = true # b\r\n\xef\xbb\xbf[http]\n"
                                      "public_urls = [\" https://a/, https://b/\"]"))
                                .settings;
  CHECK(settings.insecure);
  CHECK(settings.http.public_urls == Texts{"https://a/", "https://b/"});
}

TEST_CASE("a name or a secret keeps its blanks, with a warning") {
  const Loaded loaded = good(file("cluster.secret = \"the secret of this cluster \""));
  CHECK(loaded.settings.cluster.secret == "the secret of this cluster ");
  CHECK_THAT(loaded.warnings.at(0), Catch::StartsWith("m.toml:1: cluster.secret = \"(set)\" has spaces or quotes"));
}

TEST_CASE("the error for a bad file names the line, the key and the allowed values") {
  struct Row {
    const char* text;
    const char* expected;
  };
  const Row rows[] = {
      {"[lease]\nduration_s = \"1,500\"", "m.toml:2: lease.duration_s = \"1,500\" must be a whole number from 2 to"},
      {"lease.duration_s = \"2500ms\"", "the units that it may have are ms, s, m, min, h, d"},
      {"lease.duration_s = \"9223372036854775807d\"", "must be a whole number"},
      {"http.body_bytes = \"1MB\"", "the units that it may have are B, KiB, MiB, GiB"},
      {"limits.instances = \"100.000\"", "without dots or commas"},
      {"lease.duration_s = 90s", "m.toml:1: is not TOML: "},
      {"\ninsecure = True", "m.toml:2: is not TOML: Error while parsing boolean: expected 'true'"},
      {"log.level = \xe2\x80\x9cwarn\xe2\x80\x9d", "m.toml:1: is not TOML: "},
      {"insecure\xc2\xa0= true", "\\u00A0"},
      {"# caf\xe9\n", "utf-8"},
      {"\xff\xfe#", "m.toml: begins in UTF-16"},
      {"http.trusted_proxies = [\"\"]", "entry \"\" must be an IP address"},
      {"http.public_urls = \"https://me:1,b c@a\"", "= \"https://me:***@a\" must have no user names or passwords"},
      {"[lease]\n\nduration_s = 0", "m.toml:3: lease.duration_s = 0 must be 2 to 86400"},
      {"[lease]\nduration_s = 90.5", "m.toml:2: lease.duration_s is a number with a fraction, but must be 2 to 86400"},
      {"[lease]\nduration_s = 1979-05-27", "is a date, but must be 2 to 86400"},
      {"[lease]\nduration_s = {}", "is a table, but must be"},
      {"[lease]\ndurations_s = 90", "m.toml:2: unknown key \"lease.durations_s\"; did you mean \"lease.duration_s\"?"},
      {"duration_s = 90", "did you mean \"lease.duration_s\"?"},
      {"[leases]\nduration_s = 90", "did you mean \"lease.duration_s\"?"},
      {"[lease]\nDuration_S = 90", "did you mean \"lease.duration_s\"?"},
      {"listne = \"a:1\"", "m.toml:1: unknown key \"listne\"; did you mean \"listen\"?"},
      {"[leese]\n", "m.toml:1: unknown key \"leese\"; did you mean the section [lease]?"},
      {"a.b.c.d.e.f.g = 1", "unknown key \"a.b\""},
      {"listen = \"8761\"", "m.toml:1: listen = \"8761\" must be HOST:PORT"},
      {"listen = 8761", "listen = 8761 must be a string"},
      {"insecure = \"maybe\"", "insecure = \"maybe\" must be true or false"},
      {"insecure = 2", "insecure = 2 must be true or false"},
      {"data_dir = \"a\\u0000b\"", "must not contain control characters"},
      {"[log]\nlevel = \"loud\"", "log.level = \"loud\" must be one of trace, debug, info, warn, error"},
      {"[cluster]\npeers = 1", "cluster.peers = 1 must be a list of strings"},
      {"[cluster]\npeers = [1]", "a list with other values than strings"},
      {"[cluster]\npeers = [\"a b\"]", "entry \"a b\" must be a URL"},
      {"[cluster]\npeers = [\"ftp://a\"]", "entry \"ftp://a\" must be a URL"},
      {"[cluster]\nsecret = \"short\"", "cluster.secret = \"(set)\" must have at least 16 bytes"},
      {"[cluster]\nsecret = \"long enough for it\"\nsecret_file = \"f\"", "cluster.secret = \"(set)\" (file m.toml:2)"},
      {"[lease]\ninterval_s = 60",
       "lease.duration_s = 90 (default) and lease.interval_s = 60 (file m.toml:2): a lease"},
      {"[lease]\nduration_max_s = 60", "must not be longer than the longest"},
      {"[instance]\nmetadata_bytes = 100", "instance.metadata_value_bytes = 4096 (default)"},
      {"listen", "m.toml:1: is not TOML"},
      {"insecure = true\ninsecure = false", "m.toml:2: is not TOML"},
      {"listen = \"\xff\"", "is not TOML"},
      {"a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a = 1", "has more than 16 dots"},
      {"[lease]\nduration_s = 99999999999999999999", "is not TOML: a number has more than 64 bits\n"},
      {"[cluster]\nsecret = 1234567890123456e7890", "is not TOML: a number has more than 64 bits\n"},
      {"[cluster]\nsecret = trustno1trustno1", "expected 'true'\n"},
  };
  for (const Row& row : rows) {
    INFO(row.text);
    CHECK_THAT(problem(file(row.text)), Catch::Contains(row.expected));
  }
}

TEST_CASE("a section is not mistaken for a key") {
  for (const char* text : {"lease = 3", "lease = \"x\"", "lease = [1]", "[[lease]]\nduration_s = 9"})
    CHECK_THAT(problem(file(text)), Catch::StartsWith("m.toml:1: \"lease\" is a section and takes no value of its own: "
                                                      "write its keys below a line [lease]; they are interval_s, "));
  Inputs inputs;
  inputs.environment = {{"MUSTER_LEASE", "3"}};
  CHECK_THAT(problem(inputs), Catch::Contains("\"MUSTER_LEASE\" names a section; its variables are "
                                              "MUSTER_LEASE_INTERVAL_S, MUSTER_LEASE_DURATION_S,"));
}

TEST_CASE("the error for an unknown key that is like no other says where all keys are listed") {
  struct Row {
    const char* text;
    const char* expected;
  };
  const Row rows[] = {
      {"foo = 1",
       "m.toml:1: unknown key \"foo\"; config/musterd.toml explains every key, and GET /v1/node lists them\n"},
      {"[lease]\nfoo = 1", "unknown key \"lease.foo\"; the keys in [lease] are interval_s, duration_s, "},
      {"[lease.more]\nx = 1", "unknown key \"lease.more\"; the keys in [lease] are interval_s, "},
      {"[self_preservation]\nfoo = 1", "the keys in [self_preservation] are enabled, "},
      {"limits.overlay_bytes = 1", "unknown key \"limits.overlay_bytes\""},
      {"interval_s = 10", "did you mean \"lease.interval_s\"?"},
      {"[log]\ninterval_s = 10", "did you mean \"lease.interval_s\"?"},
  };
  for (const Row& row : rows) {
    INFO(row.text);
    CHECK_THAT(problem(file(row.text)), Catch::Contains(row.expected));
  }
  const Row variables[] = {
      {"MUSTER_FOO", "unknown variable \"MUSTER_FOO\"; config/musterd.toml explains every key"},
      {"MUSTER_LEASE_FOO", "the variables of its section are MUSTER_LEASE_INTERVAL_S, "},
      {"MUSTER_SELF_PRESERVATION_FOO", "the variables of its section are MUSTER_SELF_PRESERVATION_ENABLED, "},
      {"MUSTER_HTTP_LONG_ANSWERS", "unknown variable \"MUSTER_HTTP_LONG_ANSWERS\""},
      {"MUSTER_DURATION_S", "did you mean \"MUSTER_LEASE_DURATION_S\"?"},
      {"MUSTER_DATADIR", "did you mean \"MUSTER_DATA_DIR\"?"},
      {"MUSTER_", "unknown variable \"MUSTER_\"; config/musterd.toml"},
  };
  for (const Row& row : variables) {
    INFO(row.text);
    Inputs inputs;
    inputs.environment = {{row.text, "1"}};
    CHECK_THAT(problem(inputs), Catch::Contains(row.expected));
  }
}

TEST_CASE("all problems are reported at once, up to a limit") {
  const std::string two = problem(file("a = 1\nb = 2"));
  CHECK_THAT(two, Catch::Contains("m.toml:1:") && Catch::Contains("m.toml:2:"));
  std::string many;
  for (int i = 0; i < 100; ++i) many += "x" + std::to_string(i) + " = 1\n";
  CHECK_THAT(problem(file(many)), Catch::Contains("and 80 more"));
  CHECK_THAT(problem(file(std::string(file_bytes_max + 1, '#'))), Catch::Contains("has more than 262144 bytes"));
}

TEST_CASE("control characters in a key do not reach the terminal") {
  const std::string text = problem(file("\"a\\u001b[2J\\n\" = 1"));
  CHECK(text.find('\x1b') == std::string::npos);
  CHECK_THAT(text, Catch::Contains("\\u001B"));
}

TEST_CASE("the error for a bad variable names it") {
  Inputs inputs;
  inputs.environment = {{"MUSTER_LEASE_DURATION", "90"}};
  CHECK_THAT(problem(inputs), Catch::Contains("unknown variable \"MUSTER_LEASE_DURATION\"; did you mean "
                                              "\"MUSTER_LEASE_DURATION_S\"?"));
  inputs.environment = {{"MUSTER_LEASE_DURATION_S", "ninety"}};
  CHECK_THAT(problem(inputs),
             Catch::Contains("MUSTER_LEASE_DURATION_S: lease.duration_s = \"ninety\" must be a whole"));
  inputs.environment = {{"MUSTER_LEASE_DURATION_S", "0"}};
  CHECK_THAT(problem(inputs), Catch::Contains("environment MUSTER_LEASE_DURATION_S: lease.duration_s = 0 must be 2"));
  inputs.environment = {{"MUSTER_INSECURE", "maybe"}};
  CHECK_THAT(problem(inputs), Catch::Contains("must be true or false"));
}

TEST_CASE("the error for a bad flag names it") {
  Inputs inputs;
  inputs.flags = {{"listen", "--listen", std::string("here")}};
  CHECK_THAT(problem(inputs), Catch::Contains("flag --listen: listen = \"here\" must be HOST:PORT"));
}

TEST_CASE("variables of container platforms and of muster's clients are ignored") {
  const char* const variables[] = {"PATH=/bin",
                                   "MUSTER_CONFIG=/etc/m.toml",
                                   "MUSTER_SERVICE_HOST=10.0.0.1",
                                   "MUSTER_SERVICE_PORT=8761",
                                   "MUSTER_SERVICE_PORT_HTTP=8761",
                                   "MUSTER_PORT=tcp://10.0.0.1:8761",
                                   "MUSTER_PORT_8761_TCP=tcp://10.0.0.1:8761",
                                   "MUSTER_PORT_8761_TCP_ADDR=10.0.0.1",
                                   "MUSTER_HEADLESS_SERVICE_HOST=None",
                                   "MUSTER_HEADLESS_PORT_8761_TCP_PROTO=tcp",
                                   "MUSTER_NODES=http://10.0.0.1:8761",
                                   "MUSTER_ADDRESS=10.0.0.7",
                                   "MUSTER_TOKEN=muster_1",
                                   "MUSTER_CA_FILE=ca.pem",
                                   "MUSTER_CACHE_DIR=/var/cache/shop",
                                   "MUSTER_LISTEN=127.0.0.1:1",
                                   "MUSTER_EMPTY=",
                                   nullptr};
  const auto found = environment(variables);
  REQUIRE(found.size() == 2);
  CHECK(found[0] == std::pair<std::string, std::string>("MUSTER_LISTEN", "127.0.0.1:1"));
  CHECK(found[1].first == "MUSTER_EMPTY");

  std::vector<std::string> ours;
  std::vector<const char*> pointers;
  for (const Key& key : all_keys()) ours.push_back(environment_name(key) + "=x");
  for (const std::string& variable : ours) pointers.push_back(variable.c_str());
  pointers.push_back(nullptr);
  CHECK(environment(pointers.data()).size() == all_keys().size());
}

TEST_CASE("a file that cannot be read is refused with the reason") {
  const auto missing = read_file("/nonexistent/musterd.toml");
  CHECK_THAT(std::get<std::string>(missing),
             Catch::Contains("/nonexistent/musterd.toml: cannot be read: No such file"));
  const auto directory = read_file("/");
  CHECK_THAT(std::get<std::string>(directory), Catch::Contains("cannot be read"));
}

TEST_CASE("of data_dir and in_memory, the one from the stronger source counts") {
  Inputs inputs = file("data_dir = \"data\"");
  inputs.environment = {{"MUSTER_IN_MEMORY", "true"}};
  CHECK(good(inputs).settings.in_memory);
  CHECK(good(inputs).settings.data_dir.empty());
  inputs.flags = {{"data_dir", "--data-dir", std::string("other")}};
  CHECK_FALSE(good(inputs).settings.in_memory);
  CHECK(good(inputs).settings.data_dir == "other");
  CHECK_THAT(problem(file("data_dir = \"data\"\nin_memory = true")), Catch::Contains("set only one of them"));
}

TEST_CASE("a node with port 0 stores only if it is told to") {
  const std::string any_port = "listen = \"127.0.0.1:0\"\n";
  CHECK(good(file(any_port)).settings.in_memory);
  CHECK_FALSE(good(file(any_port + "data_dir = \"data\"")).settings.in_memory);
  CHECK_FALSE(good({}).settings.in_memory);
}
