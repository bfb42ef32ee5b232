#include "server/parts/eureka_peers/connection.hpp"

#include <exception>
#include <filesystem>
#include <set>
#include <utility>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/ssl/context.hpp>

#include "proto/eureka/batch.hpp"
#include "proto/model/base64.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/peer_address.hpp"
#include "proto/model/percent.hpp"

namespace muster::parts::eureka_peers {
namespace {

constexpr std::chrono::seconds connect_timeout{4};

http::Headers headers_for(const ServiceUrl& url, const std::string& version) {
  const bool usual_port = url.port == (url.tls ? 443 : 80);
  http::Headers headers{{"Host", model::host_in_url(url.host) + (usual_port ? "" : ":" + std::to_string(url.port))},
                        {"Accept", "application/json"},
                        {"User-Agent", "musterd/" + version},
                        {"DiscoveryIdentity-Name", "DefaultServer"},  // Java's rate limiter lets this name pass
                        {"DiscoveryIdentity-Version", "1.0"}};
  if (!url.user_info.empty())
    headers.emplace_back("Authorization",
                         "Basic " + model::to_base64(model::percent_decode(url.user_info).value_or(url.user_info)));
  return headers;
}

}  // namespace

std::variant<Authorities, std::string> load_authorities(const std::string& path) {
  // OpenSSL opens the file itself, at the start and at each reload.
  if (std::error_code ignored; std::filesystem::is_other(path, ignored))
    return "is a pipe or a device; give a regular file with certificates in PEM";
  auto authorities = std::make_shared<boost::asio::ssl::context>(boost::asio::ssl::context::tls_client);
  if (const auto error = http::verify_servers(*authorities, path))
    return "cannot be used (" + error.message() + "); give a readable file with certificates in PEM";
  return authorities;
}

struct Connection::State {
  explicit State(boost::asio::io_context& loop)
      : client(loop, [this]() -> boost::asio::ssl::context& { return *authorities; }) {}

  Authorities authorities;
  http::Client client;
  http::Stop stop;
  http::Request request;
  http::Response response;
};

Connection::Connection(const Surroundings& surroundings, const ServiceUrl& url)
    : surroundings_(surroundings), url_(url), state_(std::make_shared<State>(surroundings.loop)) {}

Connection::~Connection() {
  state_->stop();
}

void Connection::trust(Authorities authorities) {
  state_->authorities = std::move(authorities);
  disconnect();
}

void Connection::disconnect() {
  state_->client.disconnect();
}

void Connection::send(Call call, Done done) {
  http::Request& request = state_->request;
  request.host = url_.host;
  request.port = url_.port;
  request.tls = url_.tls;
  request.method = call.batch.empty() ? "GET" : "POST";
  request.target = url_.path + call.path;
  request.headers = headers_for(url_, surroundings_.version);
  if (!call.batch.empty()) {
    request.headers.emplace_back("Content-Type", "application/json");
    request.headers.emplace_back(muster::eureka::bridge_header, "1");
  }
  request.body = std::move(call.batch);
  request.connect_timeout = connect_timeout;
  request.timeout = call.timeout;
  request.body_bytes_max = call.body_bytes_max;
  auto finish = [this, state = state_, next = std::move(done)](const std::exception_ptr& thrown) {
    if (state->stop.requested()) return;
    if (thrown) state->response.failure = http::Failure{http::Failure::Kind::no_response, "this node has failed"};
    note_addresses(state->response);
    next(std::exchange(state->response, {}));
  };
  boost::asio::co_spawn(surroundings_.loop, exchange(state_), std::move(finish));
}

boost::asio::awaitable<void> Connection::exchange(std::shared_ptr<State> state) {
  if (!state->stop.requested()) state->response = co_await state->client.send(state->request, state->stop);
}

void Connection::note_addresses(const http::Response& response) {
  std::set<std::string> found;
  for (const std::string& text : response.addresses)
    if (const auto address = model::parse_ip_address(text)) found.insert(model::to_string(*address));
  if (!found.empty()) addresses_.assign(found.begin(), found.end());
}

core::CallerPtr Connection::caller(std::string_view gateway) const {
  return std::make_shared<const core::Caller>(
      core::Caller{.address = url_.host, .behind_proxy = true, .gateway = std::string(gateway)});
}

bool Connection::is_refusal(const http::Response& response) {
  if (const auto& failure = response.failure)
    return failure->kind == http::Failure::Kind::certificate || failure->without_tls;
  const unsigned status = response.status;
  return status / 100 == 3 || status == 401 || status == 403 || status == 404 || status == 405;
}

std::string Connection::problem_of(const http::Response& response) {
  using Kind = http::Failure::Kind;
  if (const auto& failure = response.failure) {
    if (failure->kind == Kind::certificate)
      return "its certificate is refused: " + failure->tls_reason + "; check eureka.peer_ca_file and the URL";
    if (failure->kind == Kind::too_large) return "its response is too large";
    if (failure->without_tls) return "it does not respond with TLS; try http:// in eureka.peers";
    if (!failure->tls_reason.empty()) return "the TLS handshake failed: " + failure->tls_reason;
    return (failure->connected() ? "no complete HTTP response: " : "no connection: ") + failure->reason;
  }
  const unsigned status = response.status;
  std::string reason = "it responds " + std::to_string(status);
  if (const std::string_view phrase = api::reason_phrase(status); !phrase.empty()) reason.append(" ").append(phrase);
  if (status == 401) return reason + "; check the user and the password in eureka.peers";
  if (status == 403) return reason + "; it may be starting, or require a CSRF token for its Eureka paths";
  if (status == 404 || status == 405) return reason + "; check the path in eureka.peers, which usually is /eureka/";
  return status / 100 == 3 ? reason + "; redirects are not followed, so check the URL in eureka.peers" : reason;
}

}  // namespace muster::parts::eureka_peers
