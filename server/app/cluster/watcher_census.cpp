#include "server/app/cluster/watcher_census.hpp"

#include <algorithm>
#include <utility>

namespace muster::app {

bool WatcherCensus::ask(const api::v1::WatchersQuery& query, Done done) {
  return collect(query,
                 [query, done = std::move(done)](const Answers& answers) { done(watchers_document(query, answers)); });
}

bool WatcherCensus::ask_for_calls(const api::v1::WatchersQuery& query,
                                  std::function<void(api::v1::CollectedCalls)> done) {
  return collect(query, [done = std::move(done)](const Answers& answers) { done(collected_calls(answers)); });
}

void WatcherCensus::count(const std::string& service, std::function<void(std::uint64_t)> done) {
  collect({.service = service, .limit = 1}, [done = std::move(done)](const Answers& answers) {
    std::uint64_t total = 0;
    for (const NodeWatchers& node : answers) total += node.watchers.total;
    done(total);
  });
}

bool WatcherCensus::collect(const api::v1::WatchersQuery& query, Reader reader) {
  if (rounds_.size() >= rounds_max && !rounds_.contains(query)) {
    const auto ended = std::ranges::find_if(rounds_, [](const auto& each) { return each.second.result != nullptr; });
    if (ended == rounds_.end()) return false;
    rounds_.erase(ended);
  }
  const auto [place, is_new] = rounds_.try_emplace(query, loop_);
  if (is_new) begin(place);
  Round& round = place->second;
  if (const auto result = round.result)  // a copy, since the reader may ask again
    reader(*result);
  else
    round.readers.push_back(std::move(reader));
  return true;
}

void WatcherCensus::begin(Rounds::iterator place) {
  auto& [query, round] = *place;
  round.id = ++last_id_;
  round.timer.expires_after(patience);
  round.timer.async_wait([this, id = round.id](const boost::system::error_code& error) {
    if (!error) on_deadline(id);
  });
  round.nodes = sources_.nodes();
  for (NodeWatchers& node : round.nodes) {
    if (node.state == NodeWatchers::State::answered) node.watchers = sources_.own(query);
    if (node.state == NodeWatchers::State::no_answer)
      sources_.send(node.origin,
                    peer::encode_watchers(peer::WatchersRequest{round.id, query.service, query.limit, query.calls}));
  }
  end_if_complete(place);
}

WatcherCensus::Rounds::iterator WatcherCensus::find(std::uint64_t id) {
  return std::ranges::find_if(rounds_, [id](const auto& each) { return each.second.id == id; });
}

void WatcherCensus::on_deadline(std::uint64_t id) {
  const auto place = find(id);
  if (place == rounds_.end()) return;
  boost::asio::steady_timer& timer = place->second.timer;
  timer.expires_at(timer.expiry() + (reuse - patience));
  timer.async_wait([this, id](const boost::system::error_code& error) {
    if (!error) std::erase_if(rounds_, [id](const auto& each) { return each.second.id == id; });
  });
  end(place);
}

void WatcherCensus::receive(const model::Origin& from, peer::WatchersMessage message) {
  if (const auto* request = std::get_if<peer::WatchersRequest>(&message)) {
    const peer::WatchersResponse response{request->id,
                                          sources_.own({request->service, request->limit, request->calls})};
    return sources_.send(from, peer::encode_watchers(response));
  }
  auto& response = std::get<peer::WatchersResponse>(message);
  const auto place = find(response.id);
  if (place == rounds_.end()) return;
  for (NodeWatchers& node : place->second.nodes) {
    if (node.origin != from || node.state != NodeWatchers::State::no_answer) continue;
    node.state = NodeWatchers::State::answered;
    node.watchers = std::move(response.watchers);
    return end_if_complete(place);
  }
}

void WatcherCensus::end_if_complete(Rounds::iterator place) {
  if (std::ranges::count(place->second.nodes, NodeWatchers::State::no_answer, &NodeWatchers::state) == 0) end(place);
}

void WatcherCensus::end(Rounds::iterator place) {
  Round& round = place->second;
  if (round.result) return;
  round.result = std::make_shared<const Answers>(std::exchange(round.nodes, {}));
  const auto result = round.result;  // a reader may ask again, which may remove this round
  for (const Reader& reader : std::exchange(round.readers, {})) reader(*result);
}

}  // namespace muster::app
