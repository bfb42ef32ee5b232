#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/model/limits.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/problem.hpp"
#include "server/core/values/command.hpp"

// All errors of the native API. docs/native-api.md has a table of them.
namespace muster::api::v1 {

/// A wrong field of a body or name in the path: 400, or 413 if it is too large.
Problem field_problem(const model::FieldError& error, std::string_view in);

Problem query_problem(std::string_view parameter, std::string detail);

Problem body_problem(BodyError error, std::size_t bytes_max);
/// Returns the error for a registration without an address. Returns none if the address of the caller can be used
/// instead.
std::optional<Problem> address_problem(const core::Caller& caller);
/// No more clients may wait for changes.
/// `limit` is the name of the setting that is reached.
Problem too_many_watchers(std::string_view limit);
/// The background has no room for another job.
Problem busy_problem();
/// The background could not encode a document. In practice, memory was short.
Problem not_encoded_problem();

Problem unknown_service(std::string_view service);
Problem unknown_instance();
Problem unknown_stream();
Problem unknown_node(std::string_view name);
/// What should be retired is not gone.
Problem still_in_use(std::string detail);
Problem nothing_to_restore();
Problem no_split(const std::string& service);
Problem no_calls_left(const std::string& service);
Problem splits_unknown_at(const std::string& node);
Problem too_many_splits();
Problem unknown_preservation(std::string_view kind, std::string_view name);
Problem unknown_scope_kind(std::string_view kind);

/// The error for a release that the nodes at these addresses did not confirm in time. They may still preserve the
/// scope.
Problem unanswered_release(const std::vector<std::string>& addresses);

/// This node has not received the registry of the other nodes yet.
Problem not_ready_problem();

/// Returns the error for a command that failed, or none if it succeeded.
std::optional<Problem> outcome_problem(const core::Outcome& outcome);
/// An undrain has ended nothing. `owners` lists those of the drains that stay, or is empty.
Problem drained_by_others(const std::string& owners);
/// The same as outcome_problem(), for a registration that takes only spare room.
std::optional<Problem> spare_room_problem(const core::Outcome& outcome);
/// For a request to put a copy online.
Problem original_not_up(model::Status reported);

}  // namespace muster::api::v1
