#pragma once

#include "tests/sim/cluster/healing/readers/reader.hpp"

namespace muster::sim::healing {

/// A resolver without a cache that asks for the SRV records of a service in each interval, over UDP with EDNS.
///
/// * An answer replaces its list. NODATA and NXDOMAIN empty it.
/// * After another error or a timeout it keeps its list, and asks the next node.
class DnsReader final : public Reader {
 public:
  DnsReader(Site& site, const std::string& address, const std::string& followed)
      : Reader(site, address, "DNS", Api::dns, followed) {
    ask();
  }

 private:
  void ask();
  void take(const std::string& message);
};

}  // namespace muster::sim::healing
