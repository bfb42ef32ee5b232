#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "server/api/v1/search/page_query.hpp"
#include "server/api/v1/search/service_rows.hpp"

// The order of the list of services. Safe on any thread.
namespace muster::api::v1 {

std::size_t rank_of(const ServiceRow& service, PageOrder order = PageOrder::services);

/// Returns the services that pass, ordered by health or state, and then by name.
std::vector<const ServiceRow*> worst_first(const std::vector<ServiceRow>& services, const PageQuery& query);

struct RankedService {
  std::size_t rank = 0;
  std::string name;
};
using RankedServices = std::shared_ptr<const std::vector<RankedService>>;

/// Ordering takes a pass over all services. So that a reader of all pages does not cause one for each page, this keeps
/// the latest order until its last page has been read.
class ServiceOrder {
 public:
  RankedServices of(const RegistryMoment& moment, const PageQuery& query);
  void forget(const RankedServices& services);

 private:
  std::mutex mutex_;
  std::uint64_t key_ = 0;  // guarded by mutex_
  RankedServices kept_;    // guarded by mutex_
};

}  // namespace muster::api::v1
