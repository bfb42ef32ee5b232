#pragma once

#include <array>
#include <memory>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/basic_stream_descriptor.hpp>

#include "server/net/io/byte_stream.hpp"

namespace muster::net {

/// Lets Beast use a ByteStream, so that links have the same code with and without TLS. Call every member on the loop.
/// Handlers are called in a later turn of the loop, and must keep this object alive.
class AsyncStream {
 public:
  using executor_type = boost::asio::io_context::executor_type;
  using Descriptor = boost::asio::posix::basic_stream_descriptor<executor_type>;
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
    Pieces room;
    read_some(gather(buffers, room) == 0 ? iovec{} : room[0], completion_of(std::move(handler)));
  }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& buffers, Handler handler) {
    output_count_ = gather(buffers, output_);
    write_some(completion_of(std::move(handler)));
  }

  /// Ends the output, waits for the end of the input, and closes. Closing with unread input would reset the connection,
  /// and the other side might not see the last bytes.
  template <class Handler>
  void async_close(Handler handler) {
    if (stream_) stream_->shut_down();
    discard_input(completion_of([next = std::move(handler)](const Error& error, std::size_t) mutable { next(error); }));
  }

 private:
  using Pieces = std::array<iovec, 32>;

  /// A handler of any type. Without it, Asio's operations would be compiled once for each operation of Beast.
  struct Completion {
    virtual ~Completion() = default;
    virtual void call(const Error& error, std::size_t bytes) = 0;
  };

  template <class Handler>
  static std::unique_ptr<Completion> completion_of(Handler handler) {
    struct Typed final : Completion {
      explicit Typed(Handler&& given) : next(std::move(given)) {}
      void call(const Error& error, std::size_t bytes) override { next(error, bytes); }
      Handler next;
    };
    return std::make_unique<Typed>(std::move(handler));
  }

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

  void read_some(iovec room, std::unique_ptr<Completion> completion);
  void write_some(std::unique_ptr<Completion> completion);
  void discard_input(std::unique_ptr<Completion> completion);
  void complete(std::unique_ptr<Completion> completion, Error error, std::size_t bytes);

  Descriptor descriptor_;
  std::unique_ptr<ByteStream> stream_;
  Pieces output_;  ///< of the one write that may be in progress
  std::size_t output_count_ = 0;
  std::array<char, 2048> discarded_;
};

}  // namespace muster::net
