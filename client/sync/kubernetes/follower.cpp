#include "client/sync/kubernetes/follower.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "client/cpp/src/registry/names.hpp"
#include "client/sync/backoff.hpp"

namespace muster::sync::kubernetes {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds watch_length(15);
constexpr std::chrono::seconds watch_late_max(5);
constexpr std::chrono::milliseconds idle_watch_min(500);
constexpr std::chrono::minutes between_lists(3);
constexpr int objects_of_a_page = 200;  // a slice may have 1,000 endpoints of some 300 bytes

}  // namespace

boost::asio::awaitable<void> Follower::run() {
  Backoff backoff;
  while (!stop_.requested()) {
    Result<void> done = co_await list();
    server_.disconnect();
    const auto next_list = Clock::now() + between_lists;
    while (done && !version_.empty() && Clock::now() < next_list) {
      done = co_await watch();
      if (done && !version_.empty()) backoff.reset();
    }
    if (!done && !stop_.requested()) {
      findings_.current.erase(kind_);
      findings_.observer.unreachable(server_.name() + ": " + done.error().message);
      server_.use_next_server();
    }
    if (!done || (version_.empty() && !end_watch_.requested())) co_await pause(backoff.next(), stop_);
  }
}

void Follower::list_again() {
  findings_.current.erase(kind_);
  version_.clear();
  end_watch_();
}

boost::asio::awaitable<Result<void>> Follower::list() {
  std::vector<Object> objects;
  std::string next;
  do {
    std::string route = route_of(kind_, root_) + "&limit=" + std::to_string(objects_of_a_page);
    if (!next.empty()) route += "&continue=" + registry::escaped(next);
    const auto response = co_await server_.get(route, ApiServer::Body::whole, stop_);
    if (!response) co_return response.error();
    auto page = read_page(kind_, root_, response->body);
    if (!page) co_return page.error();
    std::ranges::move(page->objects, std::back_inserter(objects));
    version_ = page->version;
    next = page->next;
  } while (!next.empty());
  findings_.catalog.listed(kind_, std::move(objects));
  findings_.current.insert(kind_);
  end_watch_ = {};
  if (findings_.are_complete()) findings_.observer.listed(findings_.catalog.records(), /*data_lost=*/false);
  co_return Result<void>();
}

boost::asio::awaitable<Result<void>> Follower::watch() {
  const std::string route = route_of(kind_, root_) + "&watch=true&allowWatchBookmarks=true&timeoutSeconds=" +
                            std::to_string(watch_length.count()) + "&resourceVersion=" + registry::escaped(version_);
  const std::string first_version = version_;
  const auto response = co_await server_.get(route, ApiServer::Body::stream, stop_);
  if (!response) co_return response.error();
  const auto start = Clock::now();
  const auto latest_end = start + watch_length + watch_late_max;
  http::Stream& stream = *response->stream;
  const http::Stop::Waiting ends(stop_, [&stream] { stream.close(); });
  const http::Stop::Waiting ends_for_list(end_watch_, [&stream] { stream.close(); });
  std::string text, piece;
  while (!stop_.requested() && !version_.empty()) {
    const auto error = co_await stream.read(piece, latest_end - Clock::now());
    if (Clock::now() >= latest_end) co_return Error(ErrorKind::unavailable, "the watch has gone silent");
    if (error || piece.empty()) break;
    text += piece;
    if (text.size() > document_bytes_max) co_return Error(ErrorKind::limit, "an event is larger than 128 MiB");
    if (piece.find('\n') == std::string::npos) continue;
    if (auto taken = take_lines(text); !taken) co_return taken;
  }
  // If watches end at once, or within their first event, only lists bring changes.
  if (version_ == first_version && (!text.empty() || Clock::now() < start + idle_watch_min)) version_.clear();
  co_return Result<void>();
}

Result<void> Follower::take_lines(std::string& text) {
  for (auto end = text.find('\n'); end != std::string::npos && !version_.empty(); end = text.find('\n')) {
    auto event = read_watch_line(kind_, root_, std::string_view(text).substr(0, end));
    text.erase(0, end + 1);
    if (!event) return event.error();
    version_ = event->version;
    if (event->type == Event::Type::expired || event->type == Event::Type::bookmark) continue;
    for (auto& [key, value] : findings_.catalog.apply(*std::move(event)))
      if (findings_.are_complete()) findings_.observer.changed(std::move(key), std::move(value));
  }
  return {};
}

}  // namespace muster::sync::kubernetes
