#include <utility>

#include "client/cpp/src/registry/address.hpp"
#include "client/cpp/src/registry/tls_context.hpp"
#include "client/cpp/src/registry/token.hpp"
#include "client/cpp/src/registry/transport.hpp"
#include "muster/client.hpp"
#include "proto/http/client.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::registry {

namespace {

namespace asio = boost::asio;

class HttpStream final : public Stream {
 public:
  explicit HttpStream(http::Response response) : response_(std::move(response)) {}

  int status() const override { return static_cast<int>(response_.status); }
  bool refilling() const override { return response_.header("Muster-Refilling") == "true"; }
  asio::awaitable<Result<std::string>> piece(Duration limit) override {
    std::string text;
    const boost::system::error_code error = co_await response_.stream->read(text, limit);
    if (error) co_return Error(ErrorKind::unavailable, error.message());
    co_return text;
  }
  void close() override { response_.stream->close(); }

 private:
  const http::Response response_;
};

class HttpTransport final : public Transport {
 public:
  HttpTransport(asio::io_context& loop, const Settings& settings, Duration look_up_timeout)
      : settings_(settings),
        look_up_timeout_(look_up_timeout),
        environment_(system_environment(settings)),
        tls_(settings, environment_.log),
        client_(loop, [this]() -> asio::ssl::context& { return tls_.current(); }) {
    token();  // the program may give up the right to read its file
  }

  asio::awaitable<Result<HttpResponse>> send(const HttpRequest& request, Duration limit, Stop& stop) override;
  asio::awaitable<Result<std::shared_ptr<Stream>>> open(const HttpRequest& request, Duration limit,
                                                        Stop& stop) override;

 private:
  http::Request message_of(const HttpRequest& request, const char* accept, Duration limit);
  Error error_of(const std::string& node, const http::Failure& failure, const char* lacking);
  const std::string& token();

  const Settings& settings_;
  const Duration look_up_timeout_;
  const Environment environment_;
  TlsContext tls_;
  LogLimit handshake_failures_{1};
  std::string token_;
  http::Client client_;
};

http::Request HttpTransport::message_of(const HttpRequest& request, const char* accept, Duration limit) {
  const model::UrlParts where = model::split_url(request.node).value();  // it has passed node_url()
  http::Request message;
  message.host = where.host;
  message.port = where.port;
  message.tls = where.scheme == "https";
  message.method = request.method;
  message.target = request.path;
  message.headers = {
      {"Host", std::string(where.authority)}, {"User-Agent", std::string("muster-cpp/") + version}, {"Accept", accept}};
  if (!token().empty()) message.headers.emplace_back("Authorization", "Bearer " + token_);
  if (!request.tag.empty()) message.headers.emplace_back("If-None-Match", request.tag);
  if (!request.own_names.empty()) message.headers.emplace_back("Muster-Caller", request.own_names);
  if (request.body) message.headers.emplace_back("Content-Type", "application/json");
  message.body = request.body.value_or("");
  message.connect_timeout = settings_.connect_timeout;
  message.timeout = limit;
  message.look_up_timeout = look_up_timeout_;
  message.body_bytes_max = request.response_limit;
  return message;
}

asio::awaitable<Result<HttpResponse>> HttpTransport::send(const HttpRequest& request, Duration limit, Stop& stop) {
  const http::Request message = message_of(request, "application/json", limit);
  http::Response received = co_await client_.send(message, stop);
  if (received.failure) co_return error_of(request.node, *received.failure, "no complete response: ");
  HttpResponse response;
  response.status = static_cast<int>(received.status);
  response.etag = received.header("ETag");
  response.retry_after = received.header("Retry-After");
  response.isolated = received.header("Muster-Isolated");
  response.acknowledged = received.header("Muster-Acknowledged");
  response.warning = received.header("Muster-Warning");
  response.body = std::move(received.body);
  co_return response;
}

asio::awaitable<Result<std::shared_ptr<Stream>>> HttpTransport::open(const HttpRequest& request, Duration limit,
                                                                     Stop& stop) {
  http::Request message = message_of(request, "text/event-stream", limit);
  if (!request.cursor.empty()) message.headers.emplace_back("Last-Event-ID", request.cursor);
  http::Response received = co_await client_.open(message, stop);
  if (received.failure) co_return error_of(request.node, *received.failure, "no response: ");
  co_return std::shared_ptr<Stream>(std::make_shared<HttpStream>(std::move(received)));
}

/// Also logs that TLS has failed, at most once a minute.
Error HttpTransport::error_of(const std::string& node, const http::Failure& failure, const char* lacking) {
  const bool plain = failure.without_tls;
  if (!failure.tls_reason.empty() && handshake_failures_.allows(environment_.now()))
    environment_.log(node + ": the TLS handshake failed (" + failure.tls_reason + "); " +
                     (plain ? "this port has no TLS" : "check the certificates of the node and the client"));
  const std::string& reason = failure.kind == http::Failure::Kind::certificate ? failure.tls_reason : failure.reason;
  return Error(ErrorKind::unavailable, (failure.connected() ? lacking : "no connection: ") + reason);
}

/// Keeps the last token while its file is being replaced.
const std::string& HttpTransport::token() {
  if (auto read = read_token(settings_)) token_ = std::move(*read);
  return token_;
}

}  // namespace

std::unique_ptr<Transport> http_transport(asio::io_context& loop, const Settings& settings) {
  return std::make_unique<HttpTransport>(loop, settings, Duration(0));
}

std::unique_ptr<Transport> patient_http_transport(asio::io_context& loop, const Settings& settings) {
  // By default, the C library waits 5 s for a name server that is down. This outlasts it with the default of 2 s.
  return std::make_unique<HttpTransport>(loop, settings, 4 * settings.request_timeout);
}

}  // namespace muster::registry
