#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/model/ascii.hpp"
#include "server/api/http/http.hpp"

// Sends one request to an API without a socket and keeps the response.
namespace muster::test {

/// A request of a test. Views into it are valid as long as this object exists.
struct Call {
  std::string method = "GET";
  std::string target = "/";
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string caller_address = "192.0.2.10";
};

/// The response, with its body in one piece.
struct Answer {
  unsigned status = 0;
  std::string content_type;
  std::string header_lines;
  std::string body;

  /// The value of the first header with this name, if there is one.
  std::optional<std::string> header(std::string_view name) const {
    std::string_view rest = header_lines;
    while (!rest.empty()) {
      const auto end = rest.find("\r\n");
      const std::string_view line = rest.substr(0, end);
      rest.remove_prefix(end == std::string_view::npos ? rest.size() : end + 2);
      const auto colon = line.find(": ");
      if (colon != std::string_view::npos && model::equal_ignoring_case(line.substr(0, colon), name))
        return std::string(line.substr(colon + 2));
    }
    return std::nullopt;
  }
};

inline api::Method method_of(std::string_view name) {
  if (name == "GET") return api::Method::get;
  if (name == "HEAD") return api::Method::head;
  if (name == "POST") return api::Method::post;
  if (name == "PUT") return api::Method::put;
  if (name == "DELETE") return api::Method::delete_;
  if (name == "PATCH") return api::Method::patch;
  if (name == "OPTIONS") return api::Method::options;
  return api::Method::other;
}

/// A responder for a client that never disconnects, and that reads no streams.
class PatientResponder : public api::Responder {
 public:
  bool wait(api::LongRequest&) override { return true; }
  api::ResponseStream* open_stream(api::Response head, api::LongRequest&) override {
    respond(std::move(head));  // As in the response to HEAD, there is no body.
    return nullptr;
  }

 protected:
  ~PatientResponder() = default;
};

/// A request that an API has got. Keep it until it has its response.
class SentRequest final : PatientResponder {
 public:
  /// `age` is how long it has waited for the node.
  SentRequest(api::Handler& api, Call call, api::Connection& connection, std::chrono::milliseconds age = {})
      : call_(std::move(call)), age_(age) {
    for (const auto& [name, value] : call_.headers) headers_.push_back({name, value});
    request_.connection = &connection;
    request_.method = method_of(call_.method);
    request_.method_name = call_.method;
    request_.target = call_.target;
    request_.headers = headers_;
    request_.body = call_.body;
    request_.caller = std::make_shared<const core::Caller>(core::Caller{call_.caller_address, ""});
    api.handle(request_, *this);
  }
  SentRequest(const SentRequest&) = delete;
  SentRequest& operator=(const SentRequest&) = delete;

  Answer answer;
  int responses = 0;

 private:
  std::chrono::milliseconds request_age() const override { return age_; }
  void respond(api::Response response) override {
    ++responses;
    answer.status = response.status;
    answer.content_type = response.content_type;
    answer.header_lines = response.header_lines;
    answer.body = response.text;
    for (const api::SharedBytes& part : response.shared) answer.body += part.bytes;
  }

  const Call call_;
  const std::chrono::milliseconds age_;
  std::vector<api::Header> headers_;
  api::Request request_;
};

/// Precondition: the API responds before handle() returns, as with an inline registry and background.
inline Answer send(api::Handler& api, const Call& call, api::Connection& connection) {
  SentRequest sent(api, call, connection);
  // There was no response, or there were two. No test expects status 0, so the test fails.
  if (sent.responses != 1) sent.answer.status = 0;
  return sent.answer;
}

/// The same over a new connection.
inline Answer send(api::Handler& api, const Call& call) {
  api::Connection connection;
  return send(api, call, connection);
}

}  // namespace muster::test
