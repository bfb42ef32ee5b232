#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/sync/layout.hpp"
#include "muster/error.hpp"

namespace muster::sync {

/// Where the other registry is, and how to log in: the URL `SCHEME://HOST:PORT,HOST:PORT/PATH` and the options.
struct Target {
  struct Server {
    std::string host = {};  ///< IPv6 has no brackets.
    std::uint16_t port = 0;
  };

  std::string scheme = {};
  std::vector<Server> servers = {};  ///< At least one, once the options are read.
  std::string path = {};             ///< Decoded. Empty, or with a slash at its start and none at its end.
  std::string user = {};             ///< Empty: no login.
  std::string password = {};
  std::string password_file = {};  ///< Empty unless it can be read again.
  /// Returns what the password file has now, or else `password`. Absent without a file.
  std::function<std::string()> newest_password = {};
  bool tls = false;  ///< `--tls`, or one of the three files.
  std::string ca_file = {};
  std::string certificate_file = {};
  std::string key_file = {};
  /// The lease or session of the keys that this process writes.
  std::chrono::seconds lease{30};
  /// Equal in processes that keep the same copies in this registry. Empty in one that keeps none.
  std::string identity = {};
  std::string link = {};   ///< Its name.
  std::string notes = {};  ///< The parent of the link's notes, which are listed too. Empty if there are none.
  std::vector<std::string> patterns = {};  ///< As in `Link`. A registry may use them to read less.
  std::string api_path = {};  ///< Of Kubernetes: what comes before each route. Empty, or with no slash at its end.
  std::optional<Server> proxy = {};      ///< Of Kubernetes: an HTTP proxy.
  std::string proxy_authorization = {};  ///< The value of that header, if the proxy needs a login.
};

/// Hears what a registry holds. Any thread may call it, one call after the other. Its functions only queue.
class Observer {
 public:
  virtual ~Observer() = default;

  /// All keys below the roots, after a complete read. It comes first, and again after each `unreachable`.
  /// `data_lost`: the registry has gone back to an earlier state since the list before, or has never held a key. So a
  /// missing key is no evidence.
  virtual void listed(std::map<std::string, std::string> records, bool data_lost) = 0;
  /// All keys that exist but may not be read. Nothing is known about what is below them. It comes before `listed`, and
  /// after each change. A key leaves the set only when all below it has been reported.
  virtual void hidden(std::set<std::string> keys, std::string why) = 0;
  /// Some copies are held by a process that has ended, and need `Registry::adopt` before its lease or session ends.
  virtual void abandoned() = 0;
  /// A change after `listed`, also one that this process made. No value: the key is gone. A registry with a
  /// `stale_after` may also report, while it is unreachable, the changes that it is sure of.
  virtual void changed(std::string key, std::optional<std::string> value) = 0;
  /// The instance at this `HOST:PORT` was removed before the first list. That is evidence in spite of `data_lost`.
  virtual void ended(const std::string& /*service*/, const std::string& /*address*/) {}
  /// Changes may be missed from now on. Call it after each failed attempt, with the server and the cause: the log
  /// leaves out repetitions.
  virtual void unreachable(std::string why) = 0;
};

struct Write {
  enum class Kind {
    /// Makes a key that ends with this process's lease or session, and its parents. Leaves an existing key alone.
    create,
    /// Gives one of the link's keys another value, in one step. Another process may have written it.
    replace,
    /// Deletes one of the link's keys. Another process may have written it.
    remove,
    /// Adds the value to the list with commas in a lasting key, unless it is there. Loses nobody else's addition.
    add_to_list,
  };

  Kind kind = Kind::create;
  std::string key = {};
  std::string value = {};
  /// For `replace` and `remove`: the value that was last seen. If the key has another one or is gone, do nothing.
  std::string seen = {};
};

/// Another registry, as a watched map from key to value. It has its own threads, which follow changes, keep the lease
/// or session, and try all servers, with `Backoff` between attempts. One thread calls the functions below.
///
/// The destructor stops the threads promptly, and calls the observer no more. It leaves the keys to their lease or
/// session: it neither revokes nor closes that.
class Registry {
 public:
  virtual ~Registry() = default;

  /// Is called once, and returns at once. Both arguments outlive the registry. Writes nothing, not even a missing root.
  virtual void watch(const Layout& layout, Observer& observer) = 0;

  /// The watch may have missed a change. Returns at once, and the observer then hears `listed` or `unreachable`.
  virtual void list_again() {}

  /// Makes at most 100 writes to different keys, in any order, and blocks for a few seconds at most. Doing nothing as
  /// `Write` describes is a success, since the watch brings the news. After an error, the caller compares again later;
  /// so one refused write should not keep the others from being made.
  virtual Result<void> write(const std::vector<Write>& writes) = 0;

  /// Returns why the registry would refuse to create this key, and changes nothing. Empty if no reason is known.
  virtual std::string refusal_of(const std::string& /*key*/) { return {}; }

  /// Makes those of at most 100 keys last as long as this process, whose writer no longer answers. A key that is gone
  /// stays gone. Returns whether it has moved a key: no read misses such a key, but a watch reports its deletion, so a
  /// caller's cache lacks it for the time of one read. Blocks and fails as `write` does.
  virtual Result<bool> adopt(const std::vector<std::string>& keys) = 0;

  /// Tells the other processes to adopt those of these keys that would end with this one. It is the last call, and
  /// blocks for two seconds at most.
  virtual void hand_over(const std::vector<std::string>& /*keys*/) {}

  /// Sets at most 100 lasting keys below `Target::notes`. An empty value deletes its key. Blocks and fails as `write`.
  virtual Result<void> write_notes(const std::vector<Record>& /*notes*/) { return {}; }
};

/// A registry from which instances are only imported.
class ReadOnlyRegistry : public Registry {
 public:
  Result<void> write(const std::vector<Write>& /*writes*/) final { return refusal(); }
  Result<bool> adopt(const std::vector<std::string>& /*keys*/) final { return refusal(); }

 private:
  static Error refusal() { return {ErrorKind::invalid, "muster-sync writes nothing to this registry"}; }
};

/// How a program reaches the registry of the platform on which it runs.
struct LocalAccess {
  Target::Server server = {};
  std::string ca_file = {};
  std::string password_file = {};
};

inline constexpr std::chrono::minutes usual_stale_after{15};

/// A layout, as `--layout` names it. `make` gets the path of the URL, and may refuse it.
struct LayoutKind {
  std::string name;
  Result<std::unique_ptr<Layout>> (*make)(const std::string& path);
};

/// A kind of registry, as the scheme of a URL names it.
struct RegistryKind {
  std::string scheme;
  std::uint16_t default_port;
  /// Runs before any thread starts, and sends nothing. Refuses what it cannot do, and files that it cannot read.
  Result<std::unique_ptr<Registry>> (*open)(const Target& target);
  std::vector<LayoutKind> layouts;  ///< The first is the default.
  std::string notes = {};           ///< Where links keep their notes. Empty if the registry has no place for them.
  bool notes_need_a_role = false;   ///< The usual permissions of a link do not cover them.
  unsigned leases_to_refill = 1;    ///< How long its clients take to register again after it has lost its data.
  bool takes_copies = true;
  bool has_users = true;              ///< Otherwise the password is a token, and needs no user.
  unsigned refill_min_s = 0;          ///< For clients whose time to register again does not depend on the link's lease.
  bool needs_link_name = false;       ///< Its URL does not identify it.
  bool originals_always_win = false;  ///< As in `Link`.
  bool has_vip_addresses = false;     ///< As in `Link`.
  bool lists_on_request = false;      ///< As in `Link`.
  bool imports_pods = false;          ///< As in `Link`.
  /// Its imports take only spare room.
  bool is_other_region = false;
  /// The default of `--unreachable-limit`. If there is one, copies become stale at the limit, and do not end.
  std::optional<std::chrono::milliseconds> stale_after = {};
  /// For a URL without servers. Null if it must have some.
  Result<LocalAccess> (*local_access)() = nullptr;
};

/// How messages call a registry of this kind.
inline std::string name_of(const RegistryKind& kind) {
  return kind.scheme == "muster" ? "the other cluster" : kind.scheme;
}

// Each is defined in the folder of its name.
RegistryKind consul_kind();
RegistryKind etcd_kind();
RegistryKind kubernetes_kind();
RegistryKind regions_kind();
RegistryKind zookeeper_kind();

}  // namespace muster::sync
