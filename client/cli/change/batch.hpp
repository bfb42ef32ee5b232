#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client/cli/selection.hpp"

namespace muster::cli {

/// One kind of write, for each of several instances.
struct Batch {
  std::string participle = {};           ///< `drained`.
  std::vector<Document> instances = {};  ///< If their writes differ, each has a member `action`.
  std::vector<Document> kept = {};       ///< Selected, but left as they are.
  /// These seem to need no write. While a peer is absent they get it all the same, without a row in the output, so
  /// that it wins over an earlier write at that peer.
  std::vector<Document> as_wanted = {};
  std::string refusal = {};  ///< Why nothing may be written. A dry run shows its plan all the same.
  bool stops_at_failure = false;
  std::function<Result<Admin::Response>(const std::string& service, const std::string& id)> write = {};
  /// Says what the write replaces.
  std::function<std::string(const Document& instance)> before = {};
};

/// Throws a Failure that says why the selection has no instance. `other_ids` may be suggested too.
[[noreturn]] void nothing_selected(Session& session, const Arguments& arguments,
                                   std::vector<std::string> other_ids = {});

/// The status override of an instance, or else its status.
std::string state_before(const Document& instance);

/// Names those of these instances that a split keeps out of service, whatever the command has ended.
void note_split_instances(const std::vector<Document>& instances);

/// Writes one instance after another, unless it is a dry run, and prints the result of each. Stops when no node
/// responds or access is denied. Throws a Failure afterwards if a write failed, or only an isolated node has it.
void run_batch(Session& session, const Arguments& arguments, const Batch& batch);

}  // namespace muster::cli
