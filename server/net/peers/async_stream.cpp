#include "server/net/peers/async_stream.hpp"

#include <boost/asio/post.hpp>

namespace muster::net {

void AsyncStream::read_some(iovec room, std::unique_ptr<Completion> completion) {
  if (!stream_) return complete(std::move(completion), boost::asio::error::operation_aborted, 0);
  if (room.iov_len == 0) return complete(std::move(completion), {}, 0);
  const ByteStream::Input input = stream_->read({static_cast<char*>(room.iov_base), room.iov_len});
  if (input.ended) return complete(std::move(completion), boost::asio::error::eof, 0);
  if (input.bytes > 0) return complete(std::move(completion), {}, input.bytes);
  auto again = [this, room, next = std::move(completion)](const Error& error = {}) mutable {
    if (error) close();
    read_some(room, std::move(next));
  };
  if (input.more)
    boost::asio::post(get_executor(), std::move(again));
  else
    descriptor_.async_wait(Descriptor::wait_read, std::move(again));
}

void AsyncStream::write_some(std::unique_ptr<Completion> completion) {
  if (!stream_) return complete(std::move(completion), boost::asio::error::operation_aborted, 0);
  const auto written = stream_->write({output_.data(), output_count_});
  if (!written) return complete(std::move(completion), boost::asio::error::broken_pipe, 0);
  if (*written > 0 || output_count_ == 0) return complete(std::move(completion), {}, *written);
  descriptor_.async_wait(Descriptor::wait_write, [this, next = std::move(completion)](const Error& error) mutable {
    if (error) close();
    write_some(std::move(next));
  });
}

void AsyncStream::discard_input(std::unique_ptr<Completion> completion) {
  async_read_some(boost::asio::buffer(discarded_),
                  [this, next = std::move(completion)](const Error& error, std::size_t) mutable {
                    if (!error) return discard_input(std::move(next));
                    close();
                    next->call({}, 0);
                  });
}

void AsyncStream::complete(std::unique_ptr<Completion> completion, Error error, std::size_t bytes) {
  boost::asio::post(get_executor(), [next = std::move(completion), error, bytes] { next->call(error, bytes); });
}

}  // namespace muster::net
