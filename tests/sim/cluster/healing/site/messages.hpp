#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace muster::sim::healing {

enum class Port : std::uint8_t { main, consul, nacos, grpc, dns };

/// A request. For DNS it has only a body. For gRPC, the method is CALL or STREAM, and the target is Nacos's type.
struct Call {
  Port port = Port::main;
  std::string method = {};
  std::string target = {};
  std::string body = {};
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::string token = {};
};

/// A response, or a part of a stream.
struct Reply {
  unsigned status = 0;  ///< 0 if the connection has ended, or nothing has arrived in time
  std::string body = {};
  std::string head = {};  ///< the header lines, or Nacos's type of a gRPC message
  bool is_part = false;
  bool closes = false;

  bool ok() const { return status / 100 == 2; }
  bool failed() const { return status == 0 || status >= 500; }
  std::vector<std::string> headers(const std::string& name) const {
    std::vector<std::string> out;
    for (std::size_t at = 0; (at = head.find(name + ": ", at)) != std::string::npos;) {
      at += name.size() + 2;
      out.push_back(head.substr(at, head.find('\r', at) - at));
    }
    return out;
  }
};

}  // namespace muster::sim::healing
