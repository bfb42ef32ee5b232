#pragma once

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/eureka/cost.hpp"
#include "server/api/eureka/earlier_readers.hpp"
#include "server/api/eureka/encode.hpp"
#include "server/api/eureka/eureka_api.hpp"
#include "server/api/eureka/exchange.hpp"
#include "server/api/eureka/late_readers.hpp"
#include "server/api/eureka/live_document.hpp"
#include "server/api/eureka/resting.hpp"

namespace muster::api::eureka {

/// Executes the requests that read. Lives on the loop, and outlives its requests.
class Reads {
 public:
  Reads(Registry& registry, Background& background, const Settings& settings, Clock clock);

  void registry(const ExchangePtr& exchange);
  void delta(const ExchangePtr& exchange);
  void instance(const ExchangePtr& exchange);
  // These read the first of Exchange::names that exists.
  void service(const ExchangePtr& exchange);
  void by_id(const ExchangePtr& exchange);
  void vip(const ExchangePtr& exchange);
  void secure_vip(const ExchangePtr& exchange);

  /// Frees documents that no client has read for a while. Returns false if there were none.
  bool drop_idle();
  /// Call it when the presentation has changed: cached documents and their tags are out of date.
  void encode_anew();

 private:
  using Live = std::array<std::unique_ptr<LiveDocument>, segment_forms>;

  /// Call it before a view is taken: it may drop the views.
  Presentation presentation_now();
  std::string tag(char kind, std::uint64_t revision, std::uint64_t more, Form form) const;
  static bool respond_with_last(const Live& live, const Exchange& exchange);
  bool note_list_read(const Exchange& exchange);
  bool needs_all_instances(const Exchange& exchange, bool python);
  void read_full(const ExchangePtr& exchange, bool as_delta, bool python);
  void read_live(Live& live, const ExchangePtr& exchange, Form form, LiveDocument::Source source);
  void encode_exactly(const ExchangePtr& exchange, Form form, std::size_t work, std::function<DocumentPtr()> encode);
  void read_instance(const ExchangePtr& exchange, core::Key key);
  void respond_service(const ExchangePtr& exchange, const core::ServiceViewPtr& view, const Presentation& presentation);
  void read_vip(const ExchangePtr& exchange, bool secure);

  Registry& registry_;
  Background& background_;
  const Settings& settings_;
  Clock clock_;
  std::string boot_;                 ///< part of every entity tag, since revisions start again with each process
  std::uint64_t presentations_ = 0;  ///< how often it has changed
  const std::uint64_t first_delta_version_;
  CostModel costs_;        ///< for the registry, applications and VIP lists
  CostModel delta_costs_;  ///< deltas are compressed more thoroughly
  EarlierReaders earlier_readers_{registry_};
  LateReaders late_readers_;
  Resting resting_{registry_};
  Live full_;
  Live delta_;
  Live full_as_delta_;         ///< see LateReaders
  Live full_as_python_delta_;  ///< the same with another version
  std::shared_ptr<bool> alive_;
};

/// Responds with a document, or with 304 if the client has it already.
void respond_document(const Exchange& exchange, const DocumentPtr& document, std::chrono::milliseconds age,
                      std::string_view warning = {});

/// Responds with one instance. The request is a read, or comes from another server whose instance is outdated (409).
void respond_instance(Responder& responder, unsigned status, const core::InstanceState& state, Form form,
                      const Presentation& presentation);

/// Responds without a body.
void respond_empty(Responder& responder, unsigned status, std::string_view warning = {});
/// 503: this node has not received the registry of the other nodes yet.
void respond_not_ready(Responder& responder, Format error_format);

}  // namespace muster::api::eureka
