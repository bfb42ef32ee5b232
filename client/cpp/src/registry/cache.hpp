#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/cpp/src/registry/cache_file.hpp"
#include "client/cpp/src/registry/cache_place.hpp"
#include "client/cpp/src/registry/environment.hpp"
#include "muster/client.hpp"

namespace muster::registry {

/// Determines when a file may be written next. Each further failure in a row doubles the wait.
class WriteSchedule {
 public:
  void tried(Duration at, bool written);
  /// Returns the earliest time of the next write.
  Duration next() const;
  std::optional<Duration> last() const { return at_; }

 private:
  std::optional<Duration> at_;
  int failures_ = 0;
};

/// Reads and writes the files in the cache folder, so that lists survive a restart. Without a folder it does nothing.
/// It reports no failures of the default folder.
/// The disk may be slow, so a thread of its own waits for it. All functions are for the client's thread.
class Cache {
 public:
  Cache(boost::asio::io_context& loop, const Settings& settings, const Environment& environment);

  /// Returns the newest valid document of this cluster, or null. Here and in `write`, `name` is without the cluster.
  boost::asio::awaitable<std::shared_ptr<const Json>> read(std::string name, std::string kind);
  /// Reads without the thread, for the start of a client.
  std::shared_ptr<const Json> read_now(const std::string& name, const std::string& kind);

  /// Replaces a file and returns whether that succeeded. Only the first failure in a row is logged.
  boost::asio::awaitable<bool> write(std::string name, std::string kind, std::string document);

  /// Returns the age above which a list from disk is not used.
  Duration list_age_max() const;

  /// Counts and logs a file that is not used.
  void ignore(const std::string& name, const std::string& why);

  void add_to(Stats& stats) const;

 private:
  boost::asio::awaitable<void> on_disk(std::function<void()> work);
  /// Any thread may call it. `damaged` gets the names of the files that cannot be read, with the reasons.
  std::shared_ptr<const Json> newest(const std::string& name, const std::string& kind,
                                     std::map<std::string, std::string>& damaged) const;
  bool keeps(const std::string& name) const { return disk_ && !(place_.is_default && name == nodes_file); }
  /// Returns the files that may have the document, the best first.
  std::vector<std::string> candidates(const std::string& name) const;
  std::string path(const std::string& name) const { return place_.folder + "/" + name; }

  boost::asio::io_context& loop_;
  const Settings& settings_;
  const CachePlace place_;
  const Environment& environment_;
  std::uint64_t writes_ = 0;
  std::uint64_t errors_ = 0;
  std::uint64_t ignored_ = 0;
  std::string last_error_;
  bool failing_ = false;
  std::optional<boost::asio::thread_pool> disk_;
};

}  // namespace muster::registry
