#include "client/cli/session.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>

#include "client/cli/output.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/variables.hpp"
#include "client/cli/wording.hpp"
#include "proto/model/service_name.hpp"

namespace muster::cli {

Settings settings_for_commands(const Arguments& arguments) {
  Settings settings = arguments.settings();
  check_tls_files(settings);
  // The commands of one machine prefer the same node, so that each sees what the one before has written.
  char host[256] = {};
  gethostname(host, sizeof host - 1);
  settings.client_id = std::string("muster ") + host;
  settings.connect_timeout = std::chrono::seconds(1);  // an operator may be further away than a service
  settings.request_timeout = std::chrono::seconds(3);
  settings.quarantine = std::chrono::seconds(20);  // a command waits for a dead node only once
  settings.poll = std::chrono::seconds(2);         // streams notice a frozen node after five seconds
  return settings;
}

Session::Session(const Arguments& arguments) : Session(arguments, settings_for_commands(arguments)) {}

Session::Session(const Arguments& arguments, Settings settings)
    : admin_(value_of(Admin::create(std::move(settings)))), json_(arguments.has("--json")) {}

Document Session::read(const Result<Admin::Response>& result) {
  if (!result) throw failure_of(result.error());
  heard(result->node, result->isolated);
  return Document::parse(result->body);
}

Result<Admin::Response> Session::ask_events(Admin::Query query, bool with_opt_in_events, const std::string& node) {
  if (with_opt_in_events) query.insert(query.end(), {{"absent", "true"}, {"outages", "true"}});
  return admin_.request({.path = "/v1/events", .query = std::move(query), .node = node});
}

void Session::heard(const std::string& node, bool isolated) {
  if (isolated && !isolated_) {
    note("warning: " + node + " is isolated from the other nodes, and no better one responds; what it says may be old");
  }
  node_ = node;
  isolated_ = isolated;
}

bool Session::prefer_ready_node() {
  const auto ready = admin_.request({.path = "/actuator/health"});
  if (ready || ready.error().kind != ErrorKind::unavailable) return true;
  if (ready.error().status != 503) throw failure_of(ready.error());
  note("warning: no node is ready; one that starts or stops may know only a part of the registry");
  return false;
}

void Session::read_pages(const std::string& path, Admin::Query query,
                         const std::function<void(const Document&)>& take) {
  query.emplace_back("limit", "1000");
  Progress progress;
  Document page = read(admin_.request({.path = path, .query = query}));
  query.emplace_back("after", "");
  const std::string noun = path.substr(path.rfind('/') + 1);
  for (std::size_t rows = 0;; page = read(admin_.request({.path = path, .query = query}))) {
    take(page);
    if (!page["next"]) return;
    if (page["next"].is(query.back().second)) throw Failure(exit_failed, node_ + " sends the same page again");
    query.back().second = page["next"].text();
    rows += page[noun].items().size();
    progress.show("read " + std::to_string(rows) + " of " + page["total"].text() + " " + noun);
  }
}

Document Session::whoami() {
  if (!whoami_) {
    const auto response = admin_.whoami();
    if (response) whoami_ = Document::parse(response->body);
  }
  return whoami_;
}

bool Session::reads_only_some_services() {
  const std::vector<Document> roles = whoami()["roles"].items();
  return std::ranges::any_of(roles, [](const Document& role) { return role.text().starts_with("read:"); }) &&
         std::ranges::none_of(roles, [](const Document& role) { return role.is("read"); });
}

std::string Session::doubt_about(const std::string& service) {
  const auto page = admin_.instances({{"service", service}, {"limit", "0"}});
  return page ? doubt_in(Document::parse(page->body), service) : "";
}

std::string Session::doubt_about(const std::string& service, const std::string& id,
                                 std::vector<std::string> other_ids) {
  std::string doubt;
  std::vector<std::string> ids = std::move(other_ids);
  read_pages("/v1/instances", {{"service", service}}, [&](const Document& page) {
    for (const Document& instance : page["instances"].items()) ids.push_back(instance["id"].text());
    doubt = doubt_in(page, service);
  });
  if (ids.empty() && !doubt.empty()) return doubt;
  if (std::ranges::find(ids, id) != ids.end()) return "";
  return shown_service(service) + " has no instance \"" + id + "\"" + did_you_mean(id, ids);
}

bool Session::may_lack_writes() {
  const auto response = admin_.request({.path = "/v1/peers", .node = node_});
  if (!response) return true;
  const Document cluster = Document::parse(response->body);
  const std::vector<Document> peers = cluster["peers"].items();
  return std::ssize(peers) < cluster["expected"].number() ||
         std::ranges::any_of(peers, [](const Document& peer) { return !peer["linked"]; });
}

Document Session::source() const {
  return Document::object({{"url", node_}, {"isolated", Document::boolean(isolated_)}});
}

void Session::print(const Document& result) const {
  print_json(result.with("source", source()));
}

std::string cure_of_connection(const std::string& message) {
  constexpr std::string_view trust = "set MUSTER_CA_FILE to its certificate or CA";
  constexpr std::array<std::pair<std::string_view, std::string_view>, 9> cures{{
      {"certificate has expired", "overwrite tls.certificate_file and tls.key_file there, which needs no restart"},
      {"certificate is not yet valid", "check the clock of this machine"},
      {"certificate is for another host", "use a name or an address that its certificate has"},
      {"self-signed certificate", trust},
      {"issuer certificate", trust},
      {"verify the first certificate", trust},
      {"wrong version number", "this port has no TLS, so begin the URL with http://"},
      {"handshake timed out", "look at its CPU and its log"},
      {"due to a timeout", "the node hangs or is too busy, or the network drops the packets"},
  }};
  for (const auto& [cause, cure] : cures) {
    if (message.find(cause) != std::string::npos) return std::string(cure);
  }
  return "";
}

Failure failure_of(const Error& error) {
  if (is_one_of(error.problem, {"no-such-path", "method-not-allowed"}) ||
      (error.problem == "invalid-parameter" && error.message.contains("is not a known parameter"))) {
    return {exit_failed, "the nodes run an earlier release, which lacks what this command needs; upgrade musterd (" +
                             error.message + ")"};
  }
  if (error.problem == "not-saved") return {exit_failed, error.message};
  const int code = Failure(error).code();
  if (error.status == 401)
    return {code, error.message + " The CLI sends the token of MUSTER_TOKEN_FILE or MUSTER_TOKEN."};
  if (error.status == 403 && !error.problem.empty())
    return {code, error.message + " `muster whoami` shows your roles."};
  if (code == exit_no_node && error.status == 0) {  // a node that responds was named correctly
    const std::string cure = cure_of_connection(error.message);
    return {code, error.message + "; " + (cure.empty() ? "MUSTER_NODES or --nodes names the nodes" : cure)};
  }
  return Failure(error);
}

bool is_same_service(const std::string& listed, const std::string& typed) {
  return model::service_key(listed) == model::service_key(typed);
}

std::string doubt_in(const Document& page, const std::string& service) {
  if (!page["services"].members().empty()) return "";
  return "there is no service \"" + shown_service(service) + "\"" +
         did_you_mean(shown_service(page["suggestion"].text()));
}

}  // namespace muster::cli
