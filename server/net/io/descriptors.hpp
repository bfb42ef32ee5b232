#pragma once

#include <sys/resource.h>

#include <boost/system/error_code.hpp>

// What the connections that a node opens to instances must respect.
namespace muster::net {

/// The kernel gives out the lowest free number. The last eighth is left to clients, peers and snapshots.
inline bool is_among_last_descriptors(int descriptor) {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 && static_cast<rlim_t>(descriptor) >= limit.rlim_cur / 8 * 7;
}

inline bool is_lack_of_this_host(const boost::system::error_code& error) {
  namespace errc = boost::system::errc;
  return error == errc::address_not_available || error == errc::no_buffer_space || error == errc::not_enough_memory ||
         error == errc::resource_unavailable_try_again;
}

}  // namespace muster::net
