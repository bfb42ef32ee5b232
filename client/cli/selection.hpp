#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "client/cli/own_instances.hpp"
#include "client/cli/session.hpp"

namespace muster::cli {

/// Returns the parameters that select instances, followed by `others`.
std::vector<Parameter> with_selection(const std::vector<Parameter>& others);

/// Returns the selection as a query of /v1/instances. It is empty if the user selected nothing.
Admin::Query selection_query(const Arguments& arguments);

struct Selected {
  std::vector<Document> instances = {};
  std::map<std::string, Document> services = {};  ///< The row of each service, by its name.
  std::string doubt = {};                         ///< Not empty if the selection names a service that does not exist.
};

/// Passes each selected instance to `take`, and returns the rest of what the pages say. --host NAME also selects the
/// instances that have no host name, and the address of an instance that has that name, or the id NAME:PORT.
Selected read_selection(Session& session, const Arguments& arguments, const std::function<void(const Document&)>& take);

/// Throws a Failure if the user has selected nothing, which would otherwise mean all instances. Warns if the selection
/// may cover only a part of a host.
Selected select_for_write(Session& session, const Arguments& arguments);

/// Removes the reserves from the selection, unless the user names them, or their service has only reserves. So whoever
/// drains a whole service lets its reserve step in. Returns those that were removed.
std::vector<Document> leave_out_reserves(const Arguments& arguments, Selected& selected);

/// The same for commands that need something to change. It tells the user, and throws a Failure if nothing is left.
void keep_own_instances(const Arguments& arguments, Selected& selected);

/// Tells instances apart.
inline std::string key_of(const Document& instance) {
  return instance["service"].text() + "/" + instance["id"].text();
}

inline bool is_drained(const Document& instance) {
  return instance["override"]["value"].is("OUT_OF_SERVICE");
}

/// Whether muster-sync has written the instance, which then reports the status of its original.
inline bool is_copy(const Document& instance) {
  return instance["id"].text().starts_with("muster-sync.");
}

/// Whether a Nacos client has registered it with `enabled=false`, and nobody has put it online since.
inline bool is_disabled(const Document& instance) {
  return !is_copy(instance) && instance["metadata"]["nacos-name"] && instance["reported_status"].is("OUT_OF_SERVICE") &&
         !instance["override"]["value"].is("UP");
}

}  // namespace muster::cli
