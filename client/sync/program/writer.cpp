#include "client/sync/program/writer.hpp"

#include <algorithm>
#include <future>
#include <map>
#include <set>
#include <utility>

#include "client/sync/muster_side/error_text.hpp"

namespace muster::sync {
namespace {

constexpr std::size_t writes_max = 100;  // in one call of the other registry

Result<Admin::Response> send_step(Connection& connection, const Task& task, bool asks_for_spare_room) {
  const Write& write = task.step.write;
  const std::string path = Admin::instance_path(task.service, write.key);
  if (write.kind == Write::Kind::remove) return connection.request({.method = "DELETE", .path = path});
  Admin::Query query;
  if (asks_for_spare_room) query.emplace_back("spare", "true");
  return connection.request({.method = "PUT", .path = path, .query = std::move(query), .body = write.value});
}

Outcome send_to_muster(Connection& connection, std::span<const Task> tasks, bool in_a_hurry, bool asks_for_spare_room) {
  Outcome outcome;
  std::string why_forbidden;
  std::string forbidden_service;                   // muster slows down a client that is refused often
  std::map<std::string, std::string> why_no_room;  // by service; its further new copies are not sent
  for (const Task& task : tasks) {
    const auto& [service, step] = task;
    if (outcome.unavailable || (in_a_hurry && !forbidden_service.empty() && service != forbidden_service)) {
      outcome.untried.push_back(&task);
      continue;
    }
    if (service == forbidden_service) {
      ++outcome.failed;
      outcome.refused.push_back(&task);
      outcome.skipped_imports.emplace_back(&task, why_forbidden);
      continue;
    }
    const bool removes = step.write.kind == Write::Kind::remove;
    if (const auto full = why_no_room.find(service);
        full != why_no_room.end() && step.write.kind == Write::Kind::create) {
      outcome.skipped_imports.emplace_back(&task, full->second);
      continue;
    }
    const auto response = send_step(connection, task, asks_for_spare_room);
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
    const std::string why = "muster says " + error.message;
    if (asks_for_spare_room && error.problem == "limit-reached") why_no_room[service] = why;
    if (refusal == 403) {
      forbidden_service = service;
      why_forbidden = why;
    }
    if (removes) {
      outcome.errors.push_back("cannot remove " + step.write.key + ": " + why);
    } else {
      outcome.skipped_imports.emplace_back(&task, why);
    }
  }
  return outcome;
}

}  // namespace

Outcome Writer::write(Side side, std::span<const Task> tasks, bool in_a_hurry) {
  return side == Side::muster ? write_muster(tasks, in_a_hurry) : write_other(tasks);
}

std::string Writer::refusal_of(Side side, const Task& task) {
  if (side == Side::other) return other_.refusal_of(task.step.write.key);
  // A node refuses an unknown field, but checks the role and the name first.
  const std::string body = R"({"only_a_trial":true})";
  const auto response = connections_[0].request(
      {.method = "PUT", .path = Admin::instance_path(task.service, task.step.write.key), .body = body});
  if (response) return {};
  const Error& error = response.error();
  return error.status == 401 || error.status == 403 || error.field == "service" ? "muster says " + error.message : "";
}

Outcome Writer::write_muster(std::span<const Task> tasks, bool in_a_hurry) {
  constexpr std::size_t share_min = 16;  // fewer are not worth a thread
  const std::size_t share = std::max(share_min, tasks.size() / connections_.size() + 1);
  std::vector<std::future<Outcome>> others;
  for (std::size_t at = share; at < tasks.size(); at += share) {
    others.push_back(std::async(std::launch::async, send_to_muster, std::ref(connections_[at / share]),
                                tasks.subspan(at, std::min(share, tasks.size() - at)), in_a_hurry,
                                takes_only_spare_room_));
  }
  Outcome all =
      send_to_muster(connections_[0], tasks.first(std::min(share, tasks.size())), in_a_hurry, takes_only_spare_room_);
  for (auto& other : others) {
    const Outcome one = other.get();
    all.made += one.made;
    all.failed += one.failed;
    all.unavailable = all.unavailable || one.unavailable;
    all.errors.insert(all.errors.end(), one.errors.begin(), one.errors.end());
    all.untried.insert(all.untried.end(), one.untried.begin(), one.untried.end());
    all.refused.insert(all.refused.end(), one.refused.begin(), one.refused.end());
    all.skipped_imports.insert(all.skipped_imports.end(), one.skipped_imports.begin(), one.skipped_imports.end());
  }
  return all;
}

Result<void> Writer::write_notes(const std::vector<Record>& notes) {
  Result<void> outcome;
  for (std::span rest(notes); !rest.empty();) {
    const auto batch = rest.first(std::min(writes_max, rest.size()));
    rest = rest.subspan(batch.size());
    auto result = other_.write_notes({batch.begin(), batch.end()});
    if (!result && result.error().kind == ErrorKind::unavailable) return result;
    if (!result) outcome = result;
  }
  return outcome;
}

Outcome Writer::write_other(std::span<const Task> tasks) {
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
