#pragma once

#include <optional>
#include <string>
#include <string_view>

// Tells a peer that has started empty whether a copy of the sender's registry gives it the cluster's data. The core
// never sees this message.
namespace muster::peer {

struct DataReport {
  bool has_data = false;      ///< it has the data of its cluster; the other members are then false
  bool has_evidence = false;  ///< it knows that the cluster is not new
  bool misses_peer = false;   ///< a peer that may have the data has not answered it

  bool operator==(const DataReport&) const = default;
};

std::string encode_data_report(const DataReport& report);

/// Returns none for other kinds of messages, and for damaged ones.
std::optional<DataReport> decode_data_report(std::string_view bytes);

}  // namespace muster::peer
