#include "server/core/values/checked_record.hpp"

#include <xxhash.h>

#include <algorithm>
#include <memory>
#include <utility>

namespace muster::core {

namespace {

constexpr std::uint32_t stand_in_interval_s = 5;

CheckTarget target_of_one(const model::Check& check, const model::PayloadView& view) {
  CheckTarget out{{check.kind, check.interval_s, check.timeout_s, check.port, check.resolve, check.path, check.host,
                   check.method, check.headers},
                  std::string(view.address),
                  std::string(view.host_name)};
  out.port = model::port_of(check, view.port, view.secure_port);
  const bool is_secure = check.tls || view.secure_port == model::Port{out.port, true};
  out.tls = check.kind == model::CheckKind::https || (check.kind == model::CheckKind::grpc && is_secure);
  using Transport = model::CheckOptions::Transport;
  if (check.options.transport != Transport::usual) out.tls = check.options.transport == Transport::tls;
  out.is_named = !check.id.empty();
  out.check.options = check.options;
  // `interval_s` of the first check becomes the shortest of all.
  if (out.is_named) out.check.options.interval_ms = static_cast<std::uint32_t>(check.interval().count());
  return out;
}

}  // namespace

CheckTarget check_target_of(std::string_view payload) {
  const model::PayloadView view = model::unpacked(payload);
  const std::vector<model::Check> checks = view.checks.all();
  // A pass of the other checks would end a failure of the unknown one, so none of them is run here.
  if (std::ranges::count(checks, model::CheckKind::unknown, &model::Check::kind) > 0)
    return target_of_one({.kind = model::CheckKind::unknown}, view);
  CheckTarget out = target_of_one({.resolve = !checks.empty() && checks.front().resolve}, view);
  if (out.check.resolve && checks.front().kind == model::CheckKind::none)
    out.check.interval_s = checks.front().interval_s;
  for (const model::Check& check : checks) {
    if (!check.is_run()) continue;
    if (out.check.is_run())
      out.further.push_back(target_of_one(check, view));
    else
      out = target_of_one(check, view);
    out.check.interval_s = std::min(out.check.interval_s, check.interval_s);
  }
  out.stands_in = !out.check.is_run() && std::ranges::count(checks, model::CheckKind::ttl, &model::Check::kind) > 0;
  if (out.stands_in && out.port != 0) {
    out.check.kind = model::CheckKind::tcp;
    out.check.interval_s = stand_in_interval_s;
  }
  return out;
}

void set_checks(Record& record, const std::vector<model::Check>& checks) {
  record.registration->payload = model::with_checks(*record.registration->payload, checks);
}

std::uint64_t hash_of(const CheckTarget& target) {
  model::Check check = target.check;
  check.options = {};  // peers compare this hash, so its input must not change
  std::string text = model::fingerprint_of(check) + " " + target.address;
  for (const CheckTarget& next : target.further) text.append(" ").append(std::to_string(hash_of(next)));
  return XXH3_64bits_withSeed(text.data(), text.size(), target.port);
}

void begin_check(Record& record, const Record* before, bool has_unresolved_name) {
  const Version version = record.registration->version;
  const CheckTarget target = check_target_of(*record.registration->payload);
  set_check_passed(record, version);
  if (target.check.kind == model::CheckKind::none || target.stands_in) return;
  if (before != nullptr) {
    const CheckTarget earlier = check_target_of(*before->registration->payload);
    if (earlier.address == target.address && earlier.port == target.port) {
      if (is_checked(*before)) {
        record.home = before->home;
        record.unreachable = before->unreachable;
        return;
      }
      if (!is_unreachable(*before)) return;
    }
  }
  const auto waits = [](const model::Check& check) { return check.is_run() && !check.starts_passed; };
  if (has_unresolved_name || std::ranges::any_of(checks_of(record), waits))
    set_unreachable(record, version, "its check has had no result yet");
}

void set_check_passed(Record& record, const Version& version) {
  set_home(record, {version, {}});
}

void set_unreachable(Record& record, const Version& version, std::string reason) {
  record.unreachable =
      std::make_shared<const Unreachable>(Unreachable{version, record.home.version, std::move(reason)});
}

}  // namespace muster::core
