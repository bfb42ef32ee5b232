#include "tests/sim/cluster/healing/site/nacos_connection.hpp"

#include <utility>

namespace muster::sim::healing {

void NacosConnection::open(Call request, Client::Done done) {
  request_ = std::move(request);
  done_ = std::move(done);
  client_.on_stream = [this](const Reply& message) { message.failed() ? reconnect() : receive(message); };
  connect();
}

void NacosConnection::connect() {
  call({Port::grpc, "CALL", "ServerCheckRequest", "{}"}, [this](const Reply&) {
    client_.post({Port::grpc, "STREAM", "ConnectionSetupRequest", R"({"clientVersion":")" + version_ + "\"}"});
    call(request_, [this](const Reply& reply) { check_health(), done_(reply); });
  });
}

void NacosConnection::reconnect() {
  client_.cancel();
  client_.after(500ms, [this] { connect(); });
}

void NacosConnection::call(Call request, const Client::Done& succeeded) {
  client_.send(std::move(request), [this, succeeded](const Reply& reply) {
    if (reply.failed()) return reconnect();
    Json(reply.body)["resultCode"].raw == "200" ? succeeded(reply) : client_.fail();
  });
}

void NacosConnection::check_health() {
  client_.after(health_period, [this] {
    call({Port::grpc, "CALL", "HealthCheckRequest", "{}"}, [this](const Reply&) { check_health(); });
  });
}

void NacosConnection::receive(const Reply& message) {
  const Json request(message.body);
  const bool is_push = message.head == "NotifySubscriberRequest";
  if (is_push && !on_push(request["serviceInfo"])) return;
  client_.post({Port::grpc, "STREAM", is_push ? "NotifySubscriberResponse" : "ClientDetectionResponse",
                R"({"resultCode":200,"requestId":")" + request["requestId"].text() + "\"}"});
}

}  // namespace muster::sim::healing
