#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "server/api/http/grpc.hpp"

namespace muster::test {

/// A gRPC service with the unary procedure /toy/call and the stream /toy/stream. Both echo their messages, except:
///
///     later     no response until answer_kept()
///     big       responds with big_bytes, which all connections share
///     flood     sends flood_messages of 20,000 bytes as fast as the stream accepts them; each repeats one byte
///     deny      ends the call with a status
///     throw, close, throttle
class ToyService final : public api::grpc::Service {
 public:
  static constexpr std::size_t big_bytes = 200'000;
  static constexpr int flood_messages = 20;

  struct Toy final : api::grpc::Client {
    using CallId = api::grpc::CallId;

    Toy(ToyService& owner, api::grpc::Channel& own_channel) : service(owner), channel(own_channel) {}
    ~Toy() override { service.toys.erase(number); }
    void on_call(CallId call, std::string_view message) override {
      if (message == "later") return kept.push_back(call);
      if (message == "big") return channel.respond(call, {.text = "<", .shared = {service.big_, *service.big_}});
      if (!obey(call, message)) channel.respond(call, {.text = std::string(message)});
    }
    void on_message(CallId stream, std::string_view message) override {
      if (message == "flood") {
        flooded = 0;
        return on_writable(stream);
      }
      if (!obey(stream, message)) static_cast<void>(channel.send(stream, {.text = std::string(message)}));
    }
    void on_stream_ended(CallId) override { ++service.ended_streams; }
    void on_writable(CallId stream) override {
      while (flooded < flood_messages &&
             channel.send(stream, {.text = std::string(20'000, static_cast<char>(flooded))}))
        ++flooded;
    }
    void on_access_changed() override { ++service.access_changes; }

    /// Returns false if the message is to be echoed.
    bool obey(CallId call, std::string_view message) {
      if (message == "throw") throw std::runtime_error("a fault of the toy");
      if (message == "throttle") channel.connection().throttled = true;
      if (message == "close") channel.close();
      if (message == "deny") channel.finish(call, api::grpc::Status::unavailable, " 100%\r\nwrong ü ");
      return message == "deny";
    }

    ToyService& service;
    api::grpc::Channel& channel;
    const std::uint64_t number = channel.caller()->connection;
    std::vector<CallId> kept;
    int flooded = flood_messages;
  };

  std::span<const api::grpc::Procedure> procedures() const override {
    static constexpr std::array<api::grpc::Procedure, 2> all{{{"/toy/call", false}, {"/toy/stream", true}}};
    return all;
  }
  std::unique_ptr<api::grpc::Client> connect(api::grpc::Channel& channel) override {
    auto toy = std::make_unique<Toy>(*this, channel);
    toys[toy->number] = toy.get();
    return toy;
  }

  void answer_kept() {
    for (const auto& [number, toy] : toys)
      for (const api::grpc::CallId call : std::exchange(toy->kept, {})) toy->channel.respond(call, {.text = "at last"});
  }

  std::map<std::uint64_t, Toy*> toys;  ///< by the numbers of the open connections
  int ended_streams = 0;
  int access_changes = 0;

 private:
  const std::shared_ptr<const std::string> big_ = std::make_shared<const std::string>(big_bytes - 1, 'b');
};

}  // namespace muster::test
