#include "client/sync/etcd/gateway.hpp"

#include <algorithm>
#include <utility>

#include "client/sync/log.hpp"

namespace muster::sync::etcd {
namespace {

namespace asio = boost::asio;

constexpr std::chrono::seconds connect_time_max(2);
constexpr const char* login_route = "auth/authenticate";
constexpr std::size_t quoted_bytes_max = 200;

/// gRPC's codes cancelled, deadline exceeded, internal and unavailable. Another server may do better.
bool is_fault_of_server(int code) {
  return code == 1 || code == 4 || code == 13 || code == 14;
}

/// Tokens expire, are forgotten in a restart, and become invalid when a user or a role changes.
bool asks_for_login(const Error& error, bool was_open) {
  return says(error, "user name is empty") || says(error, "invalid auth token") || says(error, " is old") ||
         (was_open && says(error, "permission denied"));
}

std::string why_no_reply(const http::Response& response) {
  if (response.status == 404)
    return "there is no JSON gateway at /v3; it needs etcd 3.4 or later, with --enable-grpc-gateway";
  if (response.body.starts_with("CommonName"))
    return "etcd's JSON gateway refuses a client certificate with a common name while users must log in; use one "
           "without, and --user";
  return "the response is not etcd's: " + std::to_string(response.status) + " " +
         response.body.substr(0, std::min(quoted_bytes_max, response.body.find('\n')));
}

}  // namespace

Gateway::Gateway(asio::io_context& loop, const Target& target)
    : target_(target),
      settings_(tls_settings(target)),
      tls_(settings_, [this](const std::string& text) { log_warning(with_option_names(text, target_)); }),
      client_(loop, [this]() -> asio::ssl::context& { return tls_.current(); }),
      may_lack_tls_(!target.tls) {}

asio::awaitable<Result<Reply>> Gateway::call(std::string route, std::string body, std::chrono::milliseconds limit,
                                             http::Stop& stop) {
  // The login comes first: without a token, the gateway may act as the user of the server's own certificate.
  if (target_.user.empty() || token_) {
    const http::Request first = request_of(route, body, limit);
    Result<Reply> reply = co_await send(first, stop);
    const bool may_be_void = !reply && reply.error().problem == hung_up && !target_.user.empty();
    if (reply || !(may_be_void || asks_for_login(reply.error(), token_ == ""))) co_return reply;
    if (target_.user.empty())
      co_return Error(ErrorKind::refused, name_of(turn_) + ": etcd requires a login; give --user and --password-file");
    if (!may_be_void) token_.reset();
  }
  const std::string password = target_.newest_password ? target_.newest_password() : target_.password;
  http::Request request = request_of(login_route, login_request(target_.user, password), request_time_max);
  Result<Reply> login = co_await send(request, stop);
  if (!login && !says(login.error(), "authentication is not enabled")) co_return login;
  token_ = login ? login->token : "";
  request = request_of(route, std::move(body), limit);
  Result<Reply> reply = co_await send(request, stop);
  if (reply || reply.error().problem != hung_up) co_return reply;
  // The server has just answered the login, so it is this request that it does not take.
  Error refusal(ErrorKind::refused, reply.error().message + "; the login works, so a permission may be missing");
  refusal.problem = hung_up;
  co_return refusal;
}

asio::awaitable<Result<std::shared_ptr<http::Stream>>> Gateway::watch(std::string body, http::Stop& stop) {
  const std::size_t began = turn_;
  const http::Request request = request_of("watch", std::move(body), request_time_max);
  const http::Response response = co_await client_.open(request, stop);
  if (response.failure) co_return leave(began, why_no_response(*response.failure, target_, may_lack_tls_));
  if (response.status != 200 || began != turn_)
    co_return leave(began, "the watch did not start (status " + std::to_string(response.status) + ")");
  watch_ = response.stream;
  co_return response.stream;
}

Error Gateway::leave(std::size_t turn, const std::string& why) {
  if (turn == turn_) {
    ++turn_;
    client_.disconnect();
    if (const auto stream = watch_.lock()) stream->close();
  }
  return Error(ErrorKind::unavailable, name_of(turn) + ": " + why);
}

std::string Gateway::name_of(std::size_t turn) const {
  const Target::Server& server = target_.servers[turn % server_count()];
  return address_of({.host = server.host, .port = server.port});
}

http::Request Gateway::request_of(const std::string& route, std::string body, std::chrono::milliseconds limit) const {
  const Target::Server& server = target_.servers[turn_ % server_count()];
  http::Request request;
  request.host = server.host;
  request.port = server.port;
  request.tls = target_.tls;
  request.method = "POST";
  request.target = "/v3/" + route;
  // Without the last header, a server that has lost its leader keeps a watch open and silent.
  request.headers = {{"Host", name_of(turn_)},
                     {"User-Agent", "muster-sync"},
                     {"Content-Type", "application/json"},
                     {"Grpc-Metadata-hasleader", "true"}};
  if (token_ && !token_->empty() && route != login_route) request.headers.emplace_back("Authorization", *token_);
  request.body = std::move(body);
  request.connect_timeout = connect_time_max;
  request.timeout = limit;
  request.body_bytes_max = reply_bytes_max;
  return request;
}

asio::awaitable<Result<Reply>> Gateway::send(const http::Request& request, http::Stop& stop) {
  if (stop.requested()) co_return Error(ErrorKind::closed, "muster-sync is stopping");
  const std::size_t began = turn_;
  const auto deadline = std::chrono::steady_clock::now() + request.timeout;
  const http::Response response = co_await client_.send(request, stop);
  if (response.failure && response.failure->kind == http::Failure::Kind::too_large)
    co_return Error(ErrorKind::limit, name_of(began) + ": a response is larger than 64 MiB");
  std::optional<Reply> reply = response.failure ? std::nullopt : read_reply(response.body);
  if (!reply) {
    const auto& failure = response.failure;
    Error error = leave(began, failure ? why_no_response(*failure, target_, may_lack_tls_) : why_no_reply(response));
    // A proxy turns a closed connection into 502.
    if (failure ? failure->connected() && std::chrono::steady_clock::now() < deadline : response.status == 502)
      error.problem = hung_up;
    co_return error;
  }
  may_lack_tls_ = false;
  if (is_fault_of_server(reply->code)) co_return leave(began, reply->error);
  if (reply->code != 0) co_return Error(ErrorKind::refused, name_of(began) + ": " + reply->error);
  co_return std::move(*reply);
}

bool may_mean(const Error& error, std::string_view words) {
  return error.problem == hung_up || says(error, words);
}

bool says(const Error& error, std::string_view words) {
  return error.kind == ErrorKind::refused && error.message.find(words) != std::string::npos;
}

}  // namespace muster::sync::etcd
