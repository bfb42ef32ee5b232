#pragma once

#include <array>
#include <memory>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>

#include "server/net/byte_stream.hpp"

namespace muster::net {

/// Lets Beast use a ByteStream, so that links have the same code with and without TLS. Call every member on the loop.
/// Handlers are called in a later turn of the loop, and must keep this object alive.
class AsyncStream {
 public:
  using Descriptor = boost::asio::posix::stream_descriptor;
  using executor_type = Descriptor::executor_type;
  using Error = boost::system::error_code;

  explicit AsyncStream(boost::asio::io_context& loop) : descriptor_(loop) {}
  ~AsyncStream() { close(); }
  AsyncStream(const AsyncStream&) = delete;
  AsyncStream& operator=(const AsyncStream&) = delete;

  /// If Asio cannot watch the socket, all operations fail.
  void open(std::unique_ptr<ByteStream> stream) {
    Error error;
    descriptor_.assign(stream->descriptor(), error);
    if (!error) stream_ = std::move(stream);
  }
  /// Operations in progress end with an error.
  void close() {
    if (descriptor_.is_open()) descriptor_.release();  // the stream owns it
    stream_.reset();
  }
  /// Null unless it is open.
  ByteStream* stream() const { return stream_.get(); }
  Descriptor& descriptor() { return descriptor_; }
  executor_type get_executor() { return descriptor_.get_executor(); }

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& buffers, Handler handler) {
    if (!stream_) return complete(std::move(handler), boost::asio::error::operation_aborted, 0);
    Pieces room;
    if (gather(buffers, room) == 0) return complete(std::move(handler), {}, 0);
    const ByteStream::Input input = stream_->read({static_cast<char*>(room[0].iov_base), room[0].iov_len});
    if (input.ended) return complete(std::move(handler), boost::asio::error::eof, 0);
    if (input.bytes > 0) return complete(std::move(handler), {}, input.bytes);
    auto again = [this, buffers, next = std::move(handler)](const Error& error = {}) mutable {
      if (error) close();
      async_read_some(buffers, std::move(next));
    };
    if (input.more)
      boost::asio::post(get_executor(), std::move(again));
    else
      descriptor_.async_wait(Descriptor::wait_read, std::move(again));
  }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& buffers, Handler handler) {
    if (!stream_) return complete(std::move(handler), boost::asio::error::operation_aborted, 0);
    Pieces pieces;
    const std::size_t count = gather(buffers, pieces);
    const auto written = stream_->write({pieces.data(), count});
    if (!written) return complete(std::move(handler), boost::asio::error::broken_pipe, 0);
    if (*written > 0 || count == 0) return complete(std::move(handler), {}, *written);
    descriptor_.async_wait(Descriptor::wait_write,
                           [this, buffers, next = std::move(handler)](const Error& error) mutable {
                             if (error) close();
                             async_write_some(buffers, std::move(next));
                           });
  }

  /// Ends the output, waits for the end of the input, and closes. Closing with unread input would reset the connection,
  /// and the other side might not see the last bytes.
  template <class Handler>
  void async_close(Handler handler) {
    if (stream_) stream_->shut_down();
    discard_input(std::move(handler));
  }

 private:
  using Pieces = std::array<iovec, 32>;

  /// Returns the number of pieces. None of them is empty.
  template <class Buffers>
  static std::size_t gather(const Buffers& buffers, Pieces& pieces) {
    std::size_t count = 0;
    const auto end = boost::asio::buffer_sequence_end(buffers);
    for (auto at = boost::asio::buffer_sequence_begin(buffers); at != end && count < pieces.size(); ++at)
      if (const boost::asio::const_buffer buffer = *at; buffer.size() > 0)
        pieces[count++] = {const_cast<void*>(buffer.data()), buffer.size()};
    return count;
  }

  template <class Handler>
  void complete(Handler handler, Error error, std::size_t bytes) {
    boost::asio::post(get_executor(), [next = std::move(handler), error, bytes]() mutable { next(error, bytes); });
  }

  template <class Handler>
  void discard_input(Handler handler) {
    async_read_some(boost::asio::buffer(discarded_),
                    [this, next = std::move(handler)](const Error& error, std::size_t) mutable {
                      if (!error) return discard_input(std::move(next));
                      close();
                      next(Error{});
                    });
  }

  Descriptor descriptor_;
  std::unique_ptr<ByteStream> stream_;
  std::array<char, 2048> discarded_;
};

}  // namespace muster::net
