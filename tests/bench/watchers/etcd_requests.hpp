#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

// The few bytes of gRPC that a put and a watch of etcd need. So the same load program measures both servers, each with
// its own protocol. Sources: RFC 9113 (frames), RFC 7541 (headers), and rpc.proto of etcd.
namespace etcd {

enum FrameType : char { data = 0, headers = 1, settings = 4, window_update = 8 };
constexpr char end_stream = 1, end_headers = 4;
constexpr std::size_t frame_head_bytes = 9;

inline std::string big_endian(std::size_t number, int bytes) {
  std::string out;
  while (bytes-- > 0) out += static_cast<char>(number >> (8 * bytes));
  return out;
}

inline std::string frame(FrameType type, char flags, std::size_t stream, const std::string& payload) {
  return big_endian(payload.size(), 3) + static_cast<char>(type) + flags + big_endian(stream, 4) + payload;
}

/// A field of Protocol Buffers with less than 16 KiB.
inline std::string field(int number, const std::string& bytes) {
  std::string out(1, static_cast<char>(number << 3 | 2));
  if (bytes.size() >= 128) out += static_cast<char>(bytes.size() | 128);
  return out + static_cast<char>(bytes.size() >= 128 ? bytes.size() >> 7 : bytes.size()) + bytes;
}

/// Begins a connection. Its windows are so large that the client never has to extend them.
inline std::string preface() {
  constexpr std::size_t initial_window_size = 4, window = 1 << 30;
  return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" +
         frame(settings, 0, 0, big_endian(initial_window_size, 2) + big_endian(window, 4)) +
         frame(window_update, 0, 0, big_endian(window, 4));
}

inline std::string call(std::size_t stream, const std::string& path, const std::string& message, char flags) {
  const auto header = [](const std::string& name, const std::string& value) {
    return big_endian(name.size(), 2) + name + big_endian(value.size(), 1) + value;
  };
  return frame(headers, end_headers, stream,
               header(":method", "POST") + header(":scheme", "http") + header(":path", path) +
                   header(":authority", "a") + header("content-type", "application/grpc")) +
         frame(data, flags, stream, big_endian(message.size(), 5) + message);
}

inline std::string watch(const std::string& key) {
  return preface() + call(1, "/etcdserverpb.Watch/Watch", field(1, field(1, key)), 0);
}

/// `number` counts the calls of the connection, from 0.
inline std::string put(std::size_t number, const std::string& key, const std::string& value) {
  return (number == 0 ? preface() : "") +
         call(2 * number + 1, "/etcdserverpb.KV/Put", field(1, key) + field(2, value), end_stream);
}

/// Whether these frames include the last one of a response.
inline bool ends_response(std::string_view frames) {
  for (std::size_t at = 0; at + frame_head_bytes <= frames.size();) {
    if (frames[at + 3] == headers && (frames[at + 4] & end_stream) != 0) return true;
    at +=
        frame_head_bytes + static_cast<std::uint8_t>(frames[at + 1]) * 256U + static_cast<std::uint8_t>(frames[at + 2]);
  }
  return false;
}

}  // namespace etcd
