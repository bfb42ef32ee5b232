#pragma once

#include <optional>
#include <string>
#include <utility>

#include "proto/v1/read_releases.hpp"
#include "server/api/v1/documents.hpp"
#include "server/api/v1/writes.hpp"

namespace muster::api::v1 {

/// Executes the requests about the split of a service, and takes the reports of callers. Runs on the registry loop.
class Releases {
 public:
  /// The references must outlive this object.
  Releases(Registry& registry, const Settings& settings, const Writes& writes, ReleaseActions actions)
      : registry_(registry), settings_(settings), writes_(writes), actions_(std::move(actions)) {}

  void show_split(const ExchangePtr& exchange);
  void set_split(const ExchangePtr& exchange);
  void end_split(const ExchangePtr& exchange);
  void report(const ExchangePtr& exchange);

 private:
  std::optional<Problem> refusal_of(const std::string& service, const muster::v1::SplitRequest& request) const;
  Response split_response(const Exchange& exchange) const;

  Registry& registry_;
  const Settings& settings_;
  const Writes& writes_;
  ReleaseActions actions_;
};

}  // namespace muster::api::v1
