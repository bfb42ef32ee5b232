#include "server/parts/parts.hpp"

#include <algorithm>
#include <utility>

#include "server/net/io/ports.hpp"
#include "server/parts/consul/part.hpp"
#include "server/parts/dns/part.hpp"
#include "server/parts/eureka_peers/bridge.hpp"
#include "server/parts/interface/all_keys.hpp"
#include "server/parts/interface/start_refused.hpp"
#include "server/parts/nacos/part.hpp"
#include "server/parts/prometheus/part.hpp"

namespace muster::parts {

const std::vector<PartKind>& Parts::kinds() {
  static const std::vector<PartKind> all{
      eureka_peers::Bridge::kind(), nacos::part_kind(), consul::part_kind(), dns::part_kind(), http_sd::part_kind(),
  };
  return all;
}

config::Keys all_keys() {
  static const std::vector<config::Key> all = [] {
    std::vector<config::Key> of_parts;
    for (const PartKind& kind : Parts::kinds()) of_parts.insert(of_parts.end(), kind.keys.begin(), kind.keys.end());
    return config::with_general_keys(of_parts);
  }();
  return all;
}

std::vector<PartKind> Parts::configured(const config::Settings& settings) {
  std::vector<PartKind> out;
  for (const PartKind& kind : kinds())
    if (kind.is_configured(settings)) out.push_back(kind);
  return out;
}

std::string Parts::problem_of(const config::Settings& settings) {
  for (const PartKind& kind : configured(settings))
    if (kind.problem_of)
      if (std::string problem = kind.problem_of(settings); !problem.empty()) return problem;
  return {};
}

core::Import Parts::import_at_start(const config::Settings& settings) {
  const bool imports = std::ranges::any_of(configured(settings), &PartKind::imports);
  return imports ? core::Import::pending : core::Import::none;
}

Parts::Parts(Surroundings surroundings) : surroundings_(std::move(surroundings)), parts_(kinds().size()) {}

void Parts::configure(const config::Settings& settings) {
  auto part = parts_.begin();
  for (const PartKind& kind : kinds()) {
    if (!kind.is_configured(settings))
      part->reset();
    else if (!*part)
      *part = kind.make(surroundings_);
    try {
      if (*part) (*part)->configure(settings);
    } catch (const net::CannotListen& error) {
      throw StartRefused(std::string(kind.listen_key) + ": " + error.what());
    }
    ++part;
  }
}

void Parts::drain(std::chrono::milliseconds deadline, const std::function<void()>& done) {
  const auto open = std::make_shared<std::size_t>(parts_.size() + 1);
  const auto finish_one = [open, done] {
    if (--*open == 0) done();
  };
  for (const auto& part : parts_) part ? part->drain(deadline, finish_one) : finish_one();
  finish_one();
}

core::Import Parts::import() const {
  for (const core::Import wanted : {core::Import::pending, core::Import::failed, core::Import::done})
    if (std::ranges::any_of(parts_, [&](const auto& part) { return part && part->import() == wanted; })) return wanted;
  return core::Import::none;
}

std::string Parts::description() const {
  std::string text;
  v1::JsonWriter out(text);
  out.open_object();
  for (const auto& part : parts_)
    if (part) part->describe(out);
  out.close_object();
  return text;
}

}  // namespace muster::parts
