#pragma once

#include <optional>
#include <string>
#include <vector>

#include "proto/model/ip_address.hpp"
#include "server/api/access/access.hpp"
#include "server/api/http/http.hpp"

namespace muster::api {

struct FilterSettings {
  std::vector<model::IpNetwork> trusted_proxies;  ///< their `Forwarded` and `X-Forwarded-For` are trusted
  std::vector<std::string> public_origins;        ///< in the form that origin_of_url() returns
  std::vector<std::string> own_names = {};        ///< see refuse_foreign_name()
};

/// Checks each request before an API handles it. Refuses what a browser sends for a page of another site. Behind a
/// trusted proxy, replaces the caller by the client that the proxy names.
class RequestFilter final : public Handler {
 public:
  /// The references must outlive this object. The settings may change between requests.
  RequestFilter(Handler& api, Access& access, const FilterSettings& settings)
      : api_(api), access_(access), settings_(settings) {}
  void handle(const Request& request, Responder& responder) override;

 private:
  std::optional<Problem> refuse_rebinding(const Request& request);

  Handler& api_;
  Access& access_;
  const FilterSettings& settings_;
};

}  // namespace muster::api
