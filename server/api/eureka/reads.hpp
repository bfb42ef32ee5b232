#pragma once

#include <chrono>
#include <memory>
#include <random>
#include <string>

#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/eureka/document.hpp"
#include "server/api/eureka/encode.hpp"
#include "server/api/eureka/eureka_api.hpp"
#include "server/api/eureka/exchange.hpp"
#include "server/api/eureka/readers/readers.hpp"
#include "server/api/eureka/resting.hpp"
#include "server/api/lists/instance_index.hpp"

namespace muster::api::eureka {

/// Executes the requests that read. Lives on the loop, and outlives its requests.
class Reads {
 public:
  Reads(Registry& registry, Background& background, const Settings& settings);

  void registry(const ExchangePtr& exchange);
  void delta(const ExchangePtr& exchange);
  void instance(const ExchangePtr& exchange) { read_instance(exchange, exchange->key); }
  // These read the first of Exchange::names that exists.
  void service(const ExchangePtr& exchange);
  void by_id(const ExchangePtr& exchange);
  void vip(const ExchangePtr& exchange) { read_vip(exchange, /*secure=*/false); }
  void secure_vip(const ExchangePtr& exchange) { read_vip(exchange, /*secure=*/true); }

  ReaderCounts reader_counts() const { return readers_.reader_counts(); }
  /// Call it when the presentation has changed: cached documents and their tags are out of date.
  void encode_anew();

 private:
  /// Call it before a view is taken: it may drop the views.
  Presentation presentation_now();
  std::string tag(char kind, std::uint64_t revision, std::uint64_t more, Form form) const;
  std::shared_ptr<LiveList> list_of(char kind, Form form, std::string_view name = {});

  /// A request for the full list or the delta.
  struct ListRead {
    ExchangePtr exchange;
    ReadPlan plan;
  };
  void read_all_as_delta(const ListRead& read);
  void read_delta(const ListRead& read);
  void respond_list(const ListRead& read, const ListResult& result);
  void send_list(const ListRead& read, const DocumentPtr& document, std::chrono::milliseconds age);
  LiveList::Done list_callback(const ListRead& read);
  bool respond_with_last(const LiveList& list, const ListRead& read);
  bool respond_if_known(const ListRead& read, const std::string& its_tag);

  void read_instance(const ExchangePtr& exchange, core::Key key);
  void respond_service(const ExchangePtr& exchange, const core::ServiceViewPtr& view, const Presentation& presentation);
  void read_vip(const ExchangePtr& exchange, bool secure);

  Registry& registry_;
  Background& background_;
  ListCache cache_;
  InstanceIndex by_id_;
  const Settings& settings_;

  std::string boot_;                 ///< part of every entity tag, since revisions start again with each process
  std::uint64_t presentations_ = 0;  ///< how often it has changed
  std::mt19937_64 random_;
  const std::uint64_t first_delta_version_;
  SendBudget send_budget_{registry_, settings_};
  Readers readers_{registry_, settings_, send_budget_, random_};
  Resting resting_{registry_};
};

}  // namespace muster::api::eureka
