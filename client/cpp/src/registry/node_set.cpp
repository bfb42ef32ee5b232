#include "client/cpp/src/registry/node_set.hpp"

#include <algorithm>
#include <charconv>

#include "client/cpp/src/registry/names.hpp"
#include "proto/model/ascii.hpp"

namespace muster::registry {

namespace {

constexpr std::chrono::seconds retry_after_max(300);

bool has(const std::vector<std::string>& urls, const std::string& url) {
  return std::find(urls.begin(), urls.end(), url) != urls.end();
}

/// The URL is that of a node, so its scheme is http or https, in any case.
bool is_https(const std::string& url) {
  return url.find(':') == std::string_view("https").size();
}

}  // namespace

NodeSet::NodeSet(const Settings& settings, const Environment& environment)
    : settings_(settings), environment_(environment) {
  arrange();
}

std::vector<std::string> NodeSet::ranked(std::vector<std::string> urls) const {
  std::vector<std::pair<std::string, std::string>> ranks;
  for (std::string& url : urls) ranks.emplace_back(sha256(settings_.client_id + " " + url), std::move(url));
  std::sort(ranks.rbegin(), ranks.rend());
  ranks.erase(std::unique(ranks.begin(), ranks.end()), ranks.end());
  urls.clear();
  for (auto& [rank, url] : ranks) urls.push_back(std::move(url));
  return urls;
}

void NodeSet::arrange() {
  configured_ = ranked(settings_.nodes);
  std::vector<std::string> all = settings_.nodes;
  all.insert(all.end(), discovered_.begin(), discovered_.end());
  order_ = ranked(std::move(all));
  std::erase_if(quarantines_, [&](const auto& one) { return !has(order_, one.first); });
}

bool NodeSet::discover(const std::vector<std::string>& urls, const std::string& sender) {
  std::set<std::string> found;
  if (!sender.empty()) found.insert(sender);
  const bool needs_https = std::any_of(configured_.begin(), configured_.end(), is_https);
  bool named = false;
  for (const std::string& text : urls) {
    const auto url = node_url(text);
    if (!url || (needs_https && !is_https(*url))) continue;
    named = true;
    if (found.size() < nodes_max) found.insert(*url);
  }
  std::vector<std::string> sorted(found.begin(), found.end());
  if (!named || sorted == discovered_) return false;
  discovered_ = std::move(sorted);
  arrange();
  return true;
}

std::optional<std::string> NodeSet::next(const std::set<std::string>& tried, bool last, bool only_healthy) {
  const auto was_tried = [&](const std::string& url) { return tried.contains(url); };
  std::optional<std::string> url;
  if (last && std::none_of(configured_.begin(), configured_.end(), was_tried)) url = healthy(configured_, tried);
  if (!url) url = peek(tried, only_healthy);
  if (!url) return url;
  const auto found = quarantines_.find(*url);
  if (found != quarantines_.end() && found->second.until <= environment_.now()) found->second.testing = true;
  return url;
}

const NodeSet::Quarantine* NodeSet::quarantine(const std::string& url) const {
  const auto found = quarantines_.find(url);
  return found == quarantines_.end() ? nullptr : &found->second;
}

std::optional<std::string> NodeSet::peek(const std::set<std::string>& tried, bool only_healthy) const {
  auto url = healthy(order_, tried);
  if (!url && !only_healthy) url = soonest(tried);
  return url;
}

std::optional<std::string> NodeSet::healthy(const std::vector<std::string>& urls,
                                            const std::set<std::string>& tried) const {
  const Duration now = environment_.now();
  for (const std::string& url : urls) {
    const Quarantine* one = quarantine(url);
    if (!tried.contains(url) && (one == nullptr || (one->until <= now && !one->testing))) return url;
  }
  return std::nullopt;
}

/// Returns the node whose quarantine ends first.
std::optional<std::string> NodeSet::soonest(const std::set<std::string>& tried) const {
  const Duration now = environment_.now();
  const std::string* best = nullptr;
  Duration best_until{0};
  for (const std::string& url : order_) {
    const Quarantine* one = quarantine(url);
    if (tried.contains(url) || one == nullptr || one->retry_at > now) continue;
    if (best == nullptr || one->until < best_until) {
      best = &url;
      best_until = one->until;
    }
  }
  return best == nullptr ? std::nullopt : std::optional(*best);
}

void NodeSet::failed(const std::string& url, Duration sent, std::string_view retry_after) {
  if (!has(order_, url)) return;
  const Duration now = environment_.now();
  Quarantine& one = quarantines_[url];
  // Many services and registrations use the same node. So requests that were in flight together when the node began to
  // fail count as one failure.
  if (!one.since || sent >= *one.since) {
    one.testing = false;
    one.failures = std::min(one.failures + 1, doublings_max);
    const Duration length = doubled(settings_.quarantine, one.failures - 1, settings_.quarantine_max);
    one.since = now;
    one.until = std::max(now + environment_.spread(length, 0.5, 1), one.retry_at);
  }
  if (const Duration delay = retry_after_of(retry_after); delay > Duration(0)) {
    one.retry_at = std::max(one.retry_at, now + environment_.spread(delay, 1, 1.2));
    one.until = std::max(one.until, one.retry_at);
  }
}

void NodeSet::succeeded(const std::string& url) {
  const auto found = quarantines_.find(url);
  if (found == quarantines_.end()) return;
  // A success does not shorten the delay of a Retry-After: it belongs to an earlier request.
  if (found->second.retry_at <= environment_.now()) {
    quarantines_.erase(found);
  } else {
    found->second.testing = false;  // when the delay is over, one request tests the node
  }
}

void NodeSet::unknown(const std::string& url) {
  const auto found = quarantines_.find(url);
  if (found != quarantines_.end()) found->second.testing = false;
}

bool NodeSet::must_wait(const std::string& url) const {
  const Quarantine* one = quarantine(url);
  return one != nullptr && one->retry_at > environment_.now();
}

int NodeSet::others(const std::set<std::string>& tried) const {
  return static_cast<int>(
      std::count_if(order_.begin(), order_.end(), [&](const std::string& url) { return !tried.contains(url); }));
}

Nodes NodeSet::show() const {
  Nodes shown;
  shown.order = order_;
  shown.configured = settings_.nodes;
  shown.discovered = discovered_;
  const Duration now = environment_.now();
  for (const auto& [url, one] : quarantines_) {
    if (one.until > now)
      shown.quarantined[url] = std::chrono::duration_cast<std::chrono::milliseconds>(one.until - now);
  }
  shown.current = peek({}, false).value_or("");
  return shown;
}

Duration retry_after_of(std::string_view text) {
  text = model::trimmed(text);
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (end != text.data() + text.size()) return Duration(0);
  if (error == std::errc::result_out_of_range) return retry_after_max;
  return std::chrono::seconds(std::min<std::uint64_t>(number, retry_after_max.count()));
}

}  // namespace muster::registry
