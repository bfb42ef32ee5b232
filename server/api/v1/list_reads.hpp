#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/v1/exchange.hpp"
#include "server/api/v1/selection.hpp"
#include "server/api/v1/watches.hpp"

namespace muster::api::v1 {

/// Responds with the instances of a service, or with the list of services: at once, or after a change. Readers of the
/// same content share one encoding. Runs on the loop of the session; `background` encodes long lists.
class ListReads {
 public:
  /// How many instances of filtered lists are encoded on the loop in a second. Beyond that, the background does it.
  static constexpr std::size_t filtered_per_second_max = 20'000;
  /// How many jobs for filtered lists the background gets at a time. The rest of its queue is for other readers.
  static constexpr std::size_t filtered_jobs_max = 4;
  /// How many more wait for their turn.
  static constexpr std::size_t filtered_queue_max = 256;

  /// The references must outlive this object.
  ListReads(Registry& registry, Background& background, Watches& watches)
      : registry_(registry), background_(background), watches_(watches) {}

  void services(const ExchangePtr& exchange);
  void service(const ExchangePtr& exchange);

 private:
  using Text = std::shared_ptr<const std::string>;
  enum class Work : std::uint8_t { index, plain, compressed };
  /// A view, the hash of what is selected from it, and what to do with that.
  using JobKey = std::tuple<const void*, std::string, Work>;
  struct Reader {
    ExchangePtr exchange;
    std::function<void(const Text&)> finish;
  };
  struct Job {
    JobKey key;
    bool filtered = false;
    std::function<Text()> encode;
  };
  /// A list that a client has asked for.
  struct Wanted {
    core::ServiceViewPtr view;
    Selector selector;
    std::string etag;
    std::string warning;  ///< sent if no instance passes
  };
  struct EncodedServices {
    std::weak_ptr<const core::ServicesView> view;
    core::Bodies bodies;  ///< plain, then compressed
  };

  void wait(const ExchangePtr& exchange, std::chrono::milliseconds time, LongPoll::Attempt attempt);
  void respond(const ExchangePtr& exchange, const core::ServicesViewPtr& view, const std::string& etag);
  void respond(const ExchangePtr& exchange, const Wanted& wanted);
  bool may_encode_now(std::size_t instances);
  void run_once(Job job, Reader reader);
  void start(Job job);
  void refuse(const JobKey& key);

  Registry& registry_;
  Background& background_;
  Watches& watches_;
  std::map<JobKey, std::vector<Reader>> jobs_;  ///< that wait or run
  std::size_t filtered_jobs_ = 0;               ///< in the background
  std::deque<Job> filtered_queue_;
  std::shared_ptr<EncodedServices> services_;
  core::Monotonic second_began_{0};
  std::size_t filtered_ = 0;  ///< instances that were encoded on the loop in this second
};

}  // namespace muster::api::v1
