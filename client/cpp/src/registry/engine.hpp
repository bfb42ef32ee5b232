#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>

#include "client/cpp/src/registry/address.hpp"
#include "client/cpp/src/registry/cache.hpp"
#include "client/cpp/src/registry/caller.hpp"
#include "client/cpp/src/registry/node_set.hpp"
#include "client/cpp/src/registry/transport.hpp"

namespace muster::registry {

using TransportMaker = std::function<std::unique_ptr<Transport>(boost::asio::io_context&, const Settings&)>;

/// What all tasks of a client share. It belongs to the thread that runs the loop.
struct Engine {
  /// The settings must be complete.
  Engine(Settings with, Environment in, const TransportMaker& make_transport);

  const Settings settings;
  const Environment environment;
  boost::asio::io_context loop{1};
  NodeSet nodes;
  Resolver resolver;  ///< For the own address.
  std::unique_ptr<Transport> transport;
  Caller caller;
  Cache cache;
};

}  // namespace muster::registry
