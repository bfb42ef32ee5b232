#pragma once

#include <memory>
#include <optional>
#include <string>

#include "client/cpp/src/registry/cache.hpp"
#include "client/cpp/src/registry/membership.hpp"
#include "muster/list.hpp"

namespace muster::registry {

/// Returns whether the list in a cache file is known to be older than this.
bool is_older(const Json& document, Duration age, std::int64_t wall_ms);

/// What a program sees of a service. It never changes, and any thread may read it.
struct Published {
  std::shared_ptr<const List::Content> content;
  Source source = Source::none;
  std::optional<Duration> confirmed;  ///< When a node last responded.
  std::optional<Duration> disk_age;   ///< The age of the list when it was read from disk, if known.
  Duration read_at{0};                ///< When it was read from disk.
  Duration poll{0};
  bool watched = false;  ///< A stream confirms the list.

  List list(Duration now) const;
};

/// What the client knows about a service: the list, and when to write it to disk. Runs on the client's thread.
class ServiceView {
 public:
  ServiceView(std::string service, const Settings& settings);

  const std::string& service() const { return service_; }
  const Membership& members() const { return members_; }
  /// Returns the last response, which is still valid after a 304.
  const Instances& last_response() const { return last_response_; }
  bool has_list() const { return source_ != Source::none; }
  /// Returns whether the service ever had an instance.
  bool seen() const { return seen_; }

  /// Returns the time since a node last confirmed the list, if that is known.
  std::optional<Duration> age(Duration now) const {
    if (confirmed_) return now - *confirmed_;
    return disk_age_ ? std::optional(*disk_age_ + (now - read_at_)) : std::nullopt;
  }

  /// Loads the list from the document of a cache file.
  Result<void> load(const Json& document, Duration now, std::int64_t wall_ms);

  /// Drops the lost instances that the causes explain, and then replaces the list with the response.
  void accept(const Instances& response, const Causes& causes, Duration now);

  /// Returns when to write the file, or nothing if there is nothing to write.
  std::optional<Duration> write_due() const;
  /// Returns the document of the file, and assumes that it will be written.
  std::string document(Duration now, std::int64_t wall_ms, const std::vector<std::string>& nodes);
  void written(Duration at, bool success);

  Published publish();

  std::string tag;  ///< Of the last response. Empty if it had none, or was not a list.

 private:
  const std::string service_;
  const Settings& settings_;
  Membership members_;
  Instances last_response_;
  Source source_ = Source::none;
  std::optional<Duration> confirmed_;
  std::optional<Duration> disk_age_;
  Duration read_at_{0};
  bool dirty_ = false;
  bool seen_ = false;
  WriteSchedule schedule_;
  Instances published_;  ///< The instances in `content_`.
  std::shared_ptr<const List::Content> content_;
};

}  // namespace muster::registry
