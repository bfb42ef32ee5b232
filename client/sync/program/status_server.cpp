#include "client/sync/program/status_server.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <list>
#include <memory>
#include <utility>

namespace muster::sync {
namespace {

namespace asio = boost::asio;
namespace web = boost::beast::http;
using Tcp = asio::ip::tcp;
using boost::system::error_code;

/// One connection, which serves one request.
struct Visit {
  explicit Visit(Tcp::socket accepted) : socket(std::move(accepted)) {}

  Tcp::socket socket;
  boost::beast::flat_buffer buffer;
  web::request<web::empty_body> request;
  web::response<web::string_body> response;
};

class StatusServer {
 public:
  /// Throws if it cannot listen.
  StatusServer(const std::string& ip, std::uint16_t port, std::function<Status()> status)
      : status_(std::move(status)), acceptor_(loop_, Tcp::endpoint(asio::ip::make_address(ip), port)) {}

  void run(const std::stop_token& stop) {
    const std::stop_callback ends(stop, [this] { loop_.stop(); });
    accept();
    loop_.run();
  }

 private:
  /// Above it, the oldest connection is closed. So idle clients cannot keep others out.
  static constexpr std::size_t visits_max = 64;

  void accept() {
    acceptor_.async_accept([this](const error_code& error, Tcp::socket socket) {
      if (error) {  // such as too many open files
        pause_.expires_after(std::chrono::milliseconds(100));
        pause_.async_wait([this](const error_code&) { accept(); });
        return;
      }
      visits_.remove_if([](const std::weak_ptr<Visit>& one) { return one.expired(); });
      if (visits_.size() == visits_max) {
        visits_.front().lock()->socket = Tcp::socket(loop_);
        visits_.pop_front();
      }
      serve(std::make_shared<Visit>(std::move(socket)));
      accept();
    });
  }

  void serve(const std::shared_ptr<Visit>& visit) {
    visits_.push_back(visit);
    web::async_read(visit->socket, visit->buffer, visit->request, [this, visit](const error_code& error, std::size_t) {
      if (error) return;
      respond(visit->request, visit->response);
      web::async_write(visit->socket, visit->response, [visit](const error_code&, std::size_t) {});
    });
  }

  void respond(const web::request<web::empty_body>& request, web::response<web::string_body>& response) const {
    const auto path = request.target().substr(0, request.target().find('?'));
    response.set(web::field::content_type, "text/plain; charset=utf-8");
    if (request.method() != web::verb::get && request.method() != web::verb::head) {
      response.result(web::status::method_not_allowed);
      response.set(web::field::allow, "GET, HEAD");
    } else if (path == "/metrics") {
      response.set(web::field::content_type, "text/plain; version=0.0.4; charset=utf-8");
      response.body() = metrics_of(status_(), std::chrono::steady_clock::now());
    } else if (path == "/readyz") {
      const std::string why = why_not_ready(status_());
      if (!why.empty()) response.result(web::status::service_unavailable);
      response.body() = (why.empty() ? "ready" : why) + "\n";
    } else {
      response.result(web::status::not_found);
      response.body() = "There are only /metrics and /readyz.\n";
    }
    response.keep_alive(false);
    response.prepare_payload();
    if (request.method() == web::verb::head) response.body().clear();
  }

  std::function<Status()> status_;
  asio::io_context loop_{1};
  Tcp::acceptor acceptor_;
  asio::steady_timer pause_{loop_};
  std::list<std::weak_ptr<Visit>> visits_;
};

}  // namespace

Result<std::jthread> serve_status(const std::string& ip, std::uint16_t port, std::function<Status()> status) {
  try {
    auto server = std::make_shared<StatusServer>(ip, port, std::move(status));
    return std::jthread([server](const std::stop_token& stop) { server->run(stop); });
  } catch (const boost::system::system_error& error) {
    return Error(ErrorKind::invalid,
                 "cannot listen on port " + std::to_string(port) + " of " + ip + ": " + error.code().message());
  }
}

}  // namespace muster::sync
