#pragma once

#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "client/sync/entry.hpp"
#include "muster/error.hpp"
#include "proto/model/ascii.hpp"

namespace muster::sync {

/// A key of the other registry, with its value.
struct Record {
  std::string key = {};
  std::string value = {};
  /// The key is not the link's own. It holds a list with commas, which must contain `value` and is never shortened.
  bool shared_list = false;

  bool operator==(const Record&) const = default;
};

/// The `problem` of an error of `Layout::read`: an instance is where services should be. So the path is that of one
/// service, whose callers would take every export for an instance of it.
inline constexpr const char* above_services = "above-services";

/// The `problem` of an error of `Layout::read`: the value says that its instance is gone.
inline constexpr const char* withdrawn = "withdrawn";

/// Whether the value of a shared list has the member. Blanks around a member do not count.
inline bool list_has(std::string_view list, std::string_view member) {
  for (const auto one : std::views::split(list, ','))
    if (model::trimmed(std::string_view(one), " ") == member) return true;
  return false;
}

/// A key of another program, whose callers would fail if the same service had a copy.
struct Obstacle {
  std::string service = {};  ///< As it is spelled. It does not concern other spellings.
  std::string why = {};
  /// `read` refuses the key, so it may be a stray one. It does not count beside an original, which shows that callers
  /// cope with this layout.
  bool may_be_stray = false;

  bool operator==(const Obstacle&) const = default;
};

/// How a framework stores instances in keys and values. All functions are pure, and any thread may call them.
class Layout {
 public:
  virtual ~Layout() = default;

  /// The prefixes (etcd) or nodes (ZooKeeper) below which all keys are, shared lists too.
  virtual std::vector<std::string> roots() const = 0;
  /// False if neither this key nor one below it matters. A registry may use it to read less.
  virtual bool follows(const std::string& /*key*/) const { return true; }
  /// The services whose instances may be at or below this key, as the key spells them. A name may end with `:*`, which
  /// stands for any rest, or be `*`.
  virtual std::vector<std::string> services_at(const std::string& /*key*/) const { return {}; }
  /// The group that this layout's programs use when they have moved to the Nacos API. Empty for the default one.
  virtual std::string nacos_group() const { return {}; }
  /// What the operator should check if there are no instances.
  virtual std::string advice_if_empty() const { return "check the URL's path and --layout"; }
  /// Whether callers in the other registry obey the metadata `weight` of a copy.
  virtual bool has_weights() const { return false; }

  /// Returns nothing for a key that is not meant as an instance, such as a parent node. An error is reported with the
  /// key, which is then skipped. Set `origin` if the mark is in the key; the caller looks for it in id and metadata.
  virtual Result<std::optional<Entry>> read(const std::string& key, const std::string& value) const = 0;

  /// What an instance that `read` has accepted shows about the form that its callers expect. Only the layout
  /// understands the text, and later releases must. Empty: the layout's own form.
  virtual std::string shape(const std::string& /*key*/, const std::string& /*value*/) const { return {}; }
  /// The shape for a copy beside instances with these shapes, of which there is at least one.
  virtual std::string common_shape(const std::set<std::string>& shapes) const { return *shapes.begin(); }

  /// While a service has an obstacle, it gets no copies and loses those that it has. This is independent of `read`.
  virtual std::optional<Obstacle> obstacle(const std::string& /*key*/, const std::string& /*value*/) const {
    return std::nullopt;
  }

  /// ZooKeeper: whether callers cope if the server deletes the parent of a copy once that is empty.
  virtual bool parents_may_vanish() const { return false; }

  /// Returns the records of a copy, whose id, origin and metadata are marked already. They may depend on nothing but
  /// the entry, not even on the time, since two processes must write the same. Except for shared lists, `read` must
  /// find the same service, address and mark in each. No records: the instance is not for this layout.
  virtual Result<std::vector<Record>> write(const Entry& copy) const = 0;
  /// The reason for the operator, if `write` has returned no records.
  virtual std::string why_no_records(const Entry& /*copy*/) const { return "it is not for this layout"; }
};

}  // namespace muster::sync
