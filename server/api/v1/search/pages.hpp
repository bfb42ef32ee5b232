#pragma once

#include <string>

#include "server/api/v1/search/page_query.hpp"
#include "server/api/v1/search/service_order.hpp"
#include "server/api/v1/search/service_rows.hpp"

// Writes the summary and the pages as JSON. They have nothing that changes at a renewal, or with rows that they neither
// show nor count, so their tags change only if the reader would see it. Safe on any thread.
namespace muster::api::v1 {

struct Page {
  std::string body;
  std::string warning = {};  ///< for the header; empty if there is none
};

/// `certificate_expiry_ms` is 0 without TLS.
Page summary_page(const RegistryMoment& moment, core::WallMs certificate_expiry_ms);
Page services_page(const RegistryMoment& moment, const PageQuery& query, ServiceOrder& order);
Page hosts_page(const RegistryMoment& moment, const PageQuery& query);
Page instances_page(const RegistryMoment& moment, const InstanceQuery& query);

}  // namespace muster::api::v1
