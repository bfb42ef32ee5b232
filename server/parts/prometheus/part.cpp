#include "server/parts/prometheus/part.hpp"

#include "config/key_table.hpp"
#include "server/api/prometheus/prometheus_api.hpp"

namespace muster::parts::http_sd {
namespace {

struct Settings {
  bool enabled = false;
};

constexpr config::Key keys[] = {config::key<&Settings::enabled>("prometheus.http_sd", config::Reload::no, {})};

class PrometheusPart final : public Part {
 public:
  explicit PrometheusPart(const Surroundings& surroundings)
      : api_(surroundings.registry, surroundings.background, surroundings.apis.access()) {
    surroundings.apis.mount("prometheus", "prometheus", api_);
  }

  void configure(const config::Settings&) override {}

 private:
  api::prometheus::PrometheusApi api_;
};

}  // namespace

PartKind part_kind() {
  return {.keys = keys,
          .is_configured = [](const config::Settings& settings) { return settings.parts.get<Settings>().enabled; },
          .make = make_part<PrometheusPart>};
}

}  // namespace muster::parts::http_sd
