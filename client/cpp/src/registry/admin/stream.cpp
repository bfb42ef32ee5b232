#include "client/cpp/src/registry/admin/stream.hpp"

#include <boost/asio/co_spawn.hpp>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/cpp/src/registry/json.hpp"
#include "client/cpp/src/registry/names.hpp"
#include "client/cpp/src/registry/watched.hpp"

namespace muster::registry {

namespace {

constexpr std::chrono::seconds between_rounds(1);
constexpr std::chrono::milliseconds between_streams(100);  // a node may end each stream at once

bool says_isolated(const StreamEvent& synced) {
  const auto document = parse_json(synced.data);
  return document && member(*document, "isolated") == Json(true);
}

}  // namespace

AdminStream::AdminStream(const AdminChannel& origin, const std::vector<std::string>& services)
    : channel_(origin.settings, origin.learned()), pause_(channel_.loop) {
  channel_.learns_nodes = origin.learns_nodes;
  Admin::Query query{{"alive_ms", std::to_string(alive_time(channel_.settings).count())}};
  for (const std::string& service : services) query.emplace_back("service", service);
  path_ = target_of("/v1/watch", query);
}

AdminStream::~AdminStream() {
  stop_();
  pause_.wake();
  channel_.loop.restart();
  while (stepping_) channel_.loop.run_one();
}

Result<std::vector<Admin::Event>> AdminStream::next(std::chrono::milliseconds limit) {
  const auto end = std::chrono::steady_clock::now() + limited(limit);
  while (events_.empty() && !error_) {
    channel_.loop.restart();
    if (!std::exchange(stepping_, true)) {
      boost::asio::co_spawn(channel_.loop, step(), [this](const std::exception_ptr& exception) {
        stepping_ = false;
        pass_on_exception(exception);
      });
    }
    if (channel_.loop.poll_one() == 0 && channel_.loop.run_one_until(end) == 0) break;
  }
  if (!events_.empty() || !error_) return std::exchange(events_, {});
  Error error = *std::move(error_);
  error_.reset();
  return error;
}

boost::asio::awaitable<void> AdminStream::step() {
  if (stop_.requested()) co_return;
  if (stream_) {
    co_await read();
  } else {
    co_await connect();
  }
}

boost::asio::awaitable<void> AdminStream::connect() {
  co_await pause_.wait(connect_at_ - channel_.environment.now());
  if (stop_.requested()) co_return;
  auto node = channel_.nodes.peek(tried_, false);
  if (!node && channel_.use_learned_nodes()) node = channel_.nodes.peek(tried_, false);
  if (node) {
    co_await open(*node);
    co_return;
  }
  error_ = std::exchange(failures_, NodeFailures()).error();
  tried_.clear();
  connect_at_ = channel_.environment.now() + channel_.environment.spread(between_rounds, 0.5, 1.5);
}

boost::asio::awaitable<void> AdminStream::open(std::string node) {
  node_ = std::move(node);
  HttpRequest request;
  request.node = node_;
  request.method = "GET";
  request.path = path_;
  request.cursor = cursor_;
  const Duration limit = channel_.settings.request_timeout;
  const auto opened = co_await channel_.transport->open(request, limit, stop_);
  if (stop_.requested()) co_return;
  if (!opened) co_return leave(opened.error().message);
  stream_ = *opened;
  parser_ = EventParser();
  isolated_ = false;
  if (stream_->status() == 200) {
    refilling_ = stream_->refilling();
    co_await channel_.learn_nodes(node_, stop_);
    co_return;
  }
  HttpResponse response;
  response.status = stream_->status();
  const Stop::Waiting ends(stop_, [this] { stream_->close(); });
  const auto body = co_await stream_->piece(limit);
  if (body) response.body = *body;
  const auto reply = failures_.judge(node_, response);
  leave(reply ? "responded with " + std::to_string(response.status) : reply.error().message);
}

boost::asio::awaitable<void> AdminStream::read() {
  const Stop::Waiting ends(stop_, [this] { stream_->close(); });
  const auto piece = co_await stream_->piece(silence_time(channel_.settings));
  if (!piece) co_return leave("the stream has ended: " + piece.error().message);
  if (piece->empty()) co_return leave("the stream has ended");
  const auto events = parser_.feed(*piece);
  if (!events) co_return leave(events.error().message);
  for (const StreamEvent& event : *events) {
    if (stream_) take(event);
  }
  if (stream_ && isolated_ && channel_.environment.now() >= look_at_) co_await look_for_another();
}

/// The stream of an isolated node stays until another node has responded, since all others may hang.
boost::asio::awaitable<void> AdminStream::look_for_another() {
  channel_.use_learned_nodes();
  const auto other = channel_.nodes.peek({node_}, true);
  if (!other) co_return;
  const bool better = co_await channel_.reaches_its_peers(*other, stop_);
  look_at_ = channel_.environment.now() + between_rounds;
  if (!better) co_return;
  leave("it is isolated");
  tried_.clear();  // it is still better than none
  failures_ = NodeFailures();
}

void AdminStream::take(const StreamEvent& event) {
  if (event.retry) return leave("the node starts, stops or has too many watchers");
  bool doubtful = false;
  if (event.name == "synced") {
    isolated_ = says_isolated(event);
    doubtful = isolated_ || (refilling_ && was_full_);
    was_full_ = !refilling_;
    if (!isolated_) channel_.nodes.succeeded(node_);
    tried_.clear();
    failures_ = NodeFailures();
  }
  if (event.id) cursor_ = clean_tag(*event.id);
  if (!event.name.empty()) events_.push_back({node_, event.name, event.data, doubtful, refilling_});
}

void AdminStream::leave(const std::string& why) {
  const Duration now = channel_.environment.now();
  if (stream_) connect_at_ = now + between_streams;
  stream_.reset();
  tried_.insert(node_);
  channel_.nodes.failed(node_, now, "");
  failures_.add(Error(ErrorKind::unavailable, node_ + ": " + printable(why)));
}

}  // namespace muster::registry
