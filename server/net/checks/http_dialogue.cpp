#include <algorithm>
#include <utility>

#include "proto/model/number.hpp"
#include "server/net/checks/dialogue.hpp"

namespace muster::net {
namespace {

/// Returns 0 unless it is a status line. Beast's parser would refuse the scripts that answer for many databases: they
/// end lines without CR, or send no reason.
std::uint16_t status_in(std::string_view line) {
  constexpr std::size_t start = std::string_view("HTTP/1.1 ").size(), digits = 3;
  if (!line.starts_with("HTTP/1.") || line.size() < start + digits) return 0;
  const auto status = model::leading_number<std::uint16_t>(line.substr(start), 0);
  return status >= 100 && status <= 999 ? status : std::uint16_t{0};
}

/// The headers of the check replace the usual ones.
std::string request_of(const core::CheckTarget& target) {
  const model::Check& check = target.check;
  std::string out = check.method.empty() ? "GET" : check.method;
  out.append(" ").append(check.path.empty() ? "/" : check.path).append(" HTTP/1.1\r\n");
  const auto add_usual = [&](std::string_view name, std::string_view value) {
    const auto has_name = [&](std::string_view line) { return is_header(line, name); };
    if (std::ranges::none_of(check.headers, has_name)) out.append(name).append(": ").append(value).append("\r\n");
  };
  add_usual("Host", authority_of(target));
  add_usual("User-Agent", check_user_agent);
  add_usual("Accept", "*/*");
  for (const std::string& line : check.headers) out.append(line).append("\r\n");
  const std::string& body = check.options.body;
  if (!body.empty()) add_usual("Content-Length", std::to_string(body.size()));
  return out.append("Connection: close\r\n\r\n").append(body);
}

class HttpDialogue final : public Dialogue {
 public:
  explicit HttpDialogue(const core::CheckTarget& target)
      : request_(request_of(target)),
        is_named_(target.is_named),
        follows_(target.is_named && !target.check.options.no_redirects) {}

  std::string output() override { return std::exchange(request_, {}); }
  std::string location() const override { return location_; }

  std::optional<model::CheckResult> input(std::string_view bytes) override {
    for (received_.append(bytes); true;) {
      const std::size_t end = received_.find('\n');
      if (end == std::string::npos) return std::nullopt;
      const std::string line = received_.substr(0, end);
      received_.erase(0, end + 1);
      if (redirect_status_ != 0) {
        if (is_header(line, "Location")) location_ = value_of_header(line);
        if (location_.empty() && !line.empty() && line != "\r") continue;
        return model::CheckResult{model::CheckOutcome::http_status, redirect_status_};
      }
      if (in_interim_response_) {
        in_interim_response_ = !line.empty() && line != "\r";
        continue;
      }
      const std::uint16_t status = status_in(line);
      if (status == 0) return model::CheckResult{model::CheckOutcome::bad_response};
      if (status / 100 == 2) return model::CheckResult{model::CheckOutcome::passed};
      if (status == 429 && is_named_) return model::CheckResult{.outcome = model::CheckOutcome::passed, .warned = 1};
      if (follows_ && ((status >= 301 && status <= 303) || status == 307 || status == 308)) {
        redirect_status_ = status;
        continue;
      }
      if (status / 100 != 1 || status == 101) return model::CheckResult{model::CheckOutcome::http_status, status};
      in_interim_response_ = true;
    }
  }

 private:
  std::string request_;
  const bool is_named_, follows_;
  std::uint16_t redirect_status_ = 0;  ///< while the headers of a redirect are read
  std::string location_;
  std::string received_;
  bool in_interim_response_ = false;
};

}  // namespace

std::unique_ptr<Dialogue> http_dialogue(const core::CheckTarget& target) {
  return std::make_unique<HttpDialogue>(target);
}

}  // namespace muster::net
