#include "server/net/io/workers.hpp"

#include <utility>

#include <boost/asio/post.hpp>

namespace muster::net {

void Workers::start(std::size_t threads) {
  if (threads > 0) threads_.emplace(threads);
  steps_max_ = threads * steps_per_thread;
}

void Workers::stop() {
  if (threads_) threads_->join();
  steps_max_ = 0;
  continuations_ = std::make_shared<std::list<Continuation>>();
}

void Workers::run(Step step) {
  const auto place = continuations_->emplace(continuations_->end());
  boost::asio::post(*threads_,
                    [&loop = loop_, weak = std::weak_ptr(continuations_), place, work = std::move(step)]() mutable {
                      *place = work();
                      boost::asio::post(loop, [weak, place] {
                        const auto continuations = weak.lock();
                        if (!continuations) return;
                        Continuation continuation = std::move(*place);
                        continuations->erase(place);
                        continuation();
                      });
                    });
}

}  // namespace muster::net
