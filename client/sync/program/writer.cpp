#include "client/sync/program/writer.hpp"

#include <algorithm>
#include <future>
#include <set>
#include <utility>

#include "client/sync/muster_side/error_text.hpp"

namespace muster::sync {
namespace {

Outcome send_to_muster(Connection& connection, std::span<const Task> tasks, bool in_a_hurry) {
  Outcome outcome;
  std::string forbidden;  // muster slows down a client that is refused often
  for (const Task& task : tasks) {
    const auto& [service, step] = task;
    if (outcome.unavailable || (in_a_hurry && !forbidden.empty() && service != forbidden)) {
      outcome.untried.push_back(&task);
      continue;
    }
    if (service == forbidden) {
      ++outcome.failed;
      outcome.refused.push_back(&task);
      continue;
    }
    const bool removes = step.write.kind == Write::Kind::remove;
    Admin::Request request{.method = removes ? "DELETE" : "PUT", .path = Admin::instance_path(service, step.write.key)};
    if (!removes) request.body = step.write.value;
    const auto response = connection.request(request);
    const int refusal = response ? 0 : response.error().status;
    if (response || (removes && (refusal == 404 || refusal == 410))) {
      ++outcome.made;
      continue;
    }
    ++outcome.failed;
    const Error& error = response.error();
    if (refusal == 401 || refusal == 403) outcome.refused.push_back(&task);
    outcome.unavailable = error.kind == ErrorKind::unavailable || refusal == 401;
    if (outcome.unavailable) {
      outcome.errors.push_back("cannot write to muster: " + error_text(error));
      outcome.untried.push_back(&task);
      continue;
    }
    if (refusal == 403) forbidden = service;
    const std::string what = removes ? "cannot remove " + step.write.key : "skipped " + step.source;
    outcome.errors.push_back(what + ": muster says " + error.message);
  }
  return outcome;
}

}  // namespace

Outcome Writer::write(Side side, std::span<const Task> tasks, bool in_a_hurry) {
  return side == Side::muster ? write_muster(tasks, in_a_hurry) : write_other(tasks);
}

Outcome Writer::write_muster(std::span<const Task> tasks, bool in_a_hurry) {
  constexpr std::size_t share_min = 16;  // fewer are not worth a thread
  const std::size_t share = std::max(share_min, tasks.size() / connections_.size() + 1);
  std::vector<std::future<Outcome>> others;
  for (std::size_t at = share; at < tasks.size(); at += share) {
    others.push_back(std::async(std::launch::async, send_to_muster, std::ref(connections_[at / share]),
                                tasks.subspan(at, std::min(share, tasks.size() - at)), in_a_hurry));
  }
  Outcome all = send_to_muster(connections_[0], tasks.first(std::min(share, tasks.size())), in_a_hurry);
  for (auto& other : others) {
    const Outcome one = other.get();
    all.made += one.made;
    all.failed += one.failed;
    all.unavailable = all.unavailable || one.unavailable;
    all.errors.insert(all.errors.end(), one.errors.begin(), one.errors.end());
    all.untried.insert(all.untried.end(), one.untried.begin(), one.untried.end());
    all.refused.insert(all.refused.end(), one.refused.begin(), one.refused.end());
  }
  return all;
}

Outcome Writer::write_other(std::span<const Task> tasks) {
  constexpr std::size_t writes_max = 100;
  Outcome outcome;
  while (!tasks.empty() && !outcome.unavailable) {
    const auto batch = tasks;
    std::vector<Write> writes;
    std::set<std::string_view> keys;  // two services may add to the same list
    for (; !tasks.empty() && writes.size() < writes_max; tasks = tasks.subspan(1)) {
      if (!keys.insert(tasks[0].step.write.key).second) break;
      writes.push_back(tasks[0].step.write);
    }
    const auto result = other_.write(writes);
    (result ? outcome.made : outcome.failed) += writes.size();
    if (result) continue;
    outcome.errors.push_back("cannot write to the other registry: " + result.error().message);
    outcome.unavailable = result.error().kind == ErrorKind::unavailable;
    if (outcome.unavailable) tasks = batch;
    if (result.error().kind != ErrorKind::refused) continue;
    for (const Task& task : batch.first(writes.size())) outcome.refused.push_back(&task);
  }
  for (const Task& task : tasks) outcome.untried.push_back(&task);
  return outcome;
}

}  // namespace muster::sync
