#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace muster {

/// The settings of a client. docs/clients.md explains those that all languages share.
struct Settings {
  /// URLs to begin with, at most 64: http://HOST:PORT. If there are none, MUSTER_NODES (separated by commas), and
  /// without that http://127.0.0.1:8761.
  std::vector<std::string> nodes = {};
  /// Determines the order of nodes for this client. If it is empty, 128 random bits.
  std::string client_id = {};
  /// A folder in which lists survive a restart of the program, or "none". The default is $MUSTER_CACHE_DIR. If that is
  /// not set, it is `muster` in the user's cache folder, unless all nodes are on loopback.
  std::string cache_dir = {};
  /// The token that authenticates the client, or a file that contains it. The file is read before each request.
  /// If both are empty, the client uses the environment variable MUSTER_TOKEN or MUSTER_TOKEN_FILE.
  std::string token = {};
  std::string token_file = {};
  /// A PEM file with the certificate authorities to trust. The default is $MUSTER_CA_FILE. If that is not set, the
  /// client trusts the system's authorities.
  std::string ca_file = {};
  /// PEM files with a client certificate and its key. The defaults are $MUSTER_CERTIFICATE_FILE and $MUSTER_KEY_FILE.
  std::string certificate_file = {};
  std::string key_file = {};
  /// The zone of the program. Calls go to instances of the same zone, unless these fail, hang or are slow. If it
  /// is empty, zones do not matter.
  std::string zone = {};

  bool watch = true;                                 ///< Follow a stream of changes. Without one, the client polls.
  std::chrono::milliseconds poll{5'000};             ///< Time between polls of a service.
  std::chrono::milliseconds peers{300'000};          ///< Time between requests for the nodes of the cluster.
  std::chrono::milliseconds connect_timeout{500};    ///< To resolve the name of a node and to connect.
  std::chrono::milliseconds request_timeout{2'000};  ///< Of a request, to the last byte of its response.
  std::chrono::milliseconds ready_timeout{3'000};    ///< How long registering and the first `find` wait.
  std::chrono::milliseconds retry{250};              ///< First back-off of writes.
  std::chrono::milliseconds quarantine{1'000};       ///< Of a node after its first failure.
  std::chrono::milliseconds quarantine_max{60'000};
  /// How long to preserve instances that disappear for no known reason. 0 means the lease duration of each instance.
  std::chrono::milliseconds preserve{0};
  unsigned eject_after = 3;                 ///< Failed calls in a row that eject an endpoint.
  std::chrono::milliseconds eject{10'000};  ///< Length of the first ejection.
  std::chrono::milliseconds eject_max{300'000};
  /// Whether the client connects to each ejected endpoint shortly before its ejection ends. If there is no connection,
  /// the endpoint stays ejected. For checks of your own, turn this off, and call `Balancer::check_ejected`.
  bool check_ejected = true;
  std::chrono::milliseconds drain{6'000};         ///< How long an instance is OUT_OF_SERVICE before it is cancelled.
  std::chrono::milliseconds stop_timeout{2'000};  ///< Time limit of the rest of the shutdown.

  /// Gets each problem that needs no action of the program, as a line without a line break. It is called on the
  /// client's thread, so it must return soon. If it is empty or throws, the line goes to standard error.
  std::function<void(std::string_view)> log = {};
  /// The time for incarnations and for the dates of cache files. It is called on the client's thread. If it is empty,
  /// `std::chrono::system_clock::now`.
  std::function<std::chrono::system_clock::time_point()> wall_clock = {};
  /// The weight of an instance that joins others grows in ten steps during this time. 0 means: at once.
  std::chrono::milliseconds warm_up{0};
  /// The name under which nodes show this program among the callers of the services that it finds. If it is empty,
  /// they show the services that the client has registered.
  std::string caller_name = {};
};

}  // namespace muster
