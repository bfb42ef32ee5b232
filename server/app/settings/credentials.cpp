#include "server/app/settings/credentials.hpp"

#include <algorithm>
#include <utility>

#include "config/input_file.hpp"
#include "proto/model/text_file.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/app/process/file_reports.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::milliseconds files_period{400};
constexpr std::chrono::seconds refused_certificate_period{5};  // it may only be not valid yet
constexpr std::chrono::hours reminder_period{24};
constexpr std::chrono::seconds expiry_notice_max = std::chrono::days(30);
constexpr std::chrono::seconds alarming_expiry = std::chrono::days(14);

/// Returns whether the files were right.
template <class Pointer, class Files>
bool update_from(FromFiles<Pointer, Files>& out, const Files& files, std::variant<Pointer, std::string> made) {
  out.files = files;
  out.problem.clear();
  if (auto* problem = std::get_if<std::string>(&made))
    out.problem = std::move(*problem);
  else
    out.value = std::get<Pointer>(std::move(made));
  return out.problem.empty();
}

std::chrono::seconds time_left(const net::TlsContext& tls) {
  return tls.not_after() - net::present_second();
}

std::string date_text(net::TlsContext::Time time) {
  return v1::rfc3339(std::chrono::milliseconds(time.time_since_epoch()).count());
}

std::string not_yet_valid(const net::TlsContext& tls) {
  return "tls.certificate_file has a certificate that is not valid before " + date_text(tls.not_before()) +
         ". Check the clock, or wait until then";
}

bool is_blank_file(std::string_view bytes) {
  const auto text = model::text_of_file(bytes);
  return text && model::without_blanks(*text).empty();
}

std::string tokens_warning(const std::string& problem) {
  return problem + ". Until the file is corrected, the earlier tokens stay valid, including those that you removed";
}

/// Empty if the file leaves no doubt.
std::string doubt_warning(const TokensPtr& tokens) {
  return tokens && !tokens->doubt().empty() ? "access.tokens_file, " + tokens->doubt() : "";
}

std::string tls_warning(const std::string& problem) {
  return problem + ". Meanwhile, the earlier files stay in use";
}

/// Tools renew a certificate after two thirds of its time. So a warning in the last fifth means that they failed.
bool is_renewal_overdue(const net::TlsContext& tls) {
  return time_left(tls) < std::min(expiry_notice_max, (tls.not_after() - tls.not_before()) / 5);
}

std::string expiry_text(net::TlsContext::Time end) {
  return (end <= net::present_second() ? "expired at " : "expires at ") + date_text(end);
}

peer::Fault expiry_fault(net::TlsContext::Time end, std::string detail) {
  return {"MusterCertificateExpires",
          end <= net::present_second() ? "has an expired certificate" : "has a certificate that expires soon",
          std::move(detail)};
}

std::string renewal_warning(const net::TlsContext& tls) {
  return "the certificate " + expiry_text(tls.not_after()) + ". Replace tls.certificate_file";
}

}  // namespace

Credentials::State Credentials::read(const config::Settings& settings) {
  const Found found{read_tokens_file(settings.access.tokens_file), read_tls_files(settings.tls),
                    read_tls_files(settings.checks)};
  State out;
  update_from(out.tokens, found.tokens, tokens_of(found.tokens));
  update_from(out.tls, found.tls, tls_context_of(found.tls));
  update_from(out.checks, found.checks, check_tls_of(found.checks));
  return out;
}

Credentials::Credentials(boost::asio::io_context& loop, Log& log, const config::Settings& settings, State state,
                         std::function<void()> changed)
    : log_(log),
      tokens_file_(settings.access.tokens_file),
      tls_files_(settings.tls),
      check_files_(settings.checks),
      state_(std::move(state)),
      tls_in_use_(state_.tls.files),
      changed_(std::move(changed)),
      timer_(loop) {
  if (!state_.tokens.value && !state_.tls.value && !state_.checks.value) return;
  reader_.emplace(loop, log, 1);
  remind();
  check_later();
}

Credentials::Found Credentials::read_files() const {
  return {read_tokens_file(tokens_file_), read_tls_files(tls_files_), read_tls_files(check_files_)};
}

void Credentials::reload() {
  last_found_ = read_files();
  apply_tokens(last_found_.tokens);
  apply_tls(last_found_.tls);
  apply_checks(last_found_.checks);
  remind();
}

void Credentials::check_later() {
  timer_.expires_after(files_period);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    check_later();
    reader_->submit(
        [this] {
          for (const std::string& path :
               {tokens_file_, tls_files_.certificate_file, tls_files_.key_file, tls_files_.client_ca_file,
                check_files_.ca_file, check_files_.certificate_file, check_files_.key_file})
            config::refresh_if_pipe(path, credential_bytes_max + 1);
          return read_files();
        },
        [this](std::optional<Found> found) {
          if (!found) return;
          // Files count only if two reads in a row agree: somebody may be writing them.
          const Found before = std::exchange(last_found_, std::move(*found));
          if (before.tokens == last_found_.tokens) apply_tokens(before.tokens);
          if (before.tls == last_found_.tls) apply_tls(before.tls);
          if (before.checks == last_found_.checks) apply_checks(before.checks);
          remind();
        });
  });
}

void Credentials::apply_tokens(const FileTexts& files) {
  if (files == state_.tokens.files) return;
  auto made = tokens_of(files);
  // A full disk or a failed copy leaves an empty file.
  if (files.problem.empty() && !files.texts.empty() && is_blank_file(files.texts.front()) &&
      state_.tokens.value->size() > 0)
    made = "access.tokens_file " + tokens_file_ + " is empty. To revoke all tokens, leave a comment in it";
  if (!update_from(state_.tokens, files, std::move(made))) return;
  changed_();
  log_->info("read the tokens file path={} tokens={}", tokens_file_, state_.tokens.value->size());
}

void Credentials::apply_tls(const TlsFiles& files) {
  const auto now = net::present_second();
  if (files == state_.tls.files && now < retry_tls_at_) return;
  retry_tls_at_ = net::TlsContext::Time::max();
  state_.tls.files = files;
  state_.tls.problem.clear();
  if (files.certificate != tls_in_use_.certificate) {
    state_.tls.problem = switch_tls({files.certificate, tls_in_use_.authorities}, now);
    if (state_.tls.problem.empty())
      log_->info("read tls.certificate_file {} expires={}", tls_files_.certificate_file,
                 date_text(state_.tls.value->not_after()));
  }
  if (files.authorities == tls_in_use_.authorities) return;
  const std::string problem = switch_tls({tls_in_use_.certificate, files.authorities}, now);
  if (problem.empty()) return log_->info("read tls.client_ca_file {}", tls_files_.client_ca_file);
  state_.tls.problem += (state_.tls.problem.empty() ? "" : ". ") + problem;
}

/// Returns why the files in use stay, or an empty text.
std::string Credentials::switch_tls(const TlsFiles& files, net::TlsContext::Time now) {
  const auto made = tls_context_of(files);
  if (const auto* problem = std::get_if<std::string>(&made)) return *problem;
  const auto& tls = std::get<net::TlsContextPtr>(made);
  if (std::string problem = tls->problem_after(*state_.tls.value, now); !problem.empty()) {
    retry_tls_at_ = std::min({retry_tls_at_, tls->next_change(now), state_.tls.value->next_change(now)});
    return problem;
  }
  if (files.certificate != tls_in_use_.certificate) state_.lost_names = tls->names_lost_after(*state_.tls.value);
  state_.tls.value = tls;
  tls_in_use_ = files;
  changed_();
  return {};
}

void Credentials::apply_checks(const TlsFiles& files) {
  const auto now = net::present_second();
  if (files == state_.checks.files && now < retry_checks_at_) return;
  retry_checks_at_ = net::TlsContext::Time::max();
  state_.checks.files = files;
  state_.checks.problem = switch_checks({files.certificate, checks_in_use_.authorities}, now);
  const std::string problem = switch_checks({checks_in_use_.certificate, files.authorities}, now);
  if (!problem.empty()) state_.checks.problem += (state_.checks.problem.empty() ? "" : ". ") + problem;
}

/// Returns why the files in use stay, or an empty text.
std::string Credentials::switch_checks(const TlsFiles& files, net::TlsContext::Time now) {
  if (files == checks_in_use_) return {};
  const auto made = check_tls_of(files);
  if (const auto* problem = std::get_if<std::string>(&made)) return *problem;
  const auto& tls = std::get<net::CheckTlsPtr>(made);
  if (std::string flaw = tls->certificate_flaw(now); !flaw.empty() && files.certificate != checks_in_use_.certificate) {
    retry_checks_at_ = now + refused_certificate_period;
    return flaw;
  }
  state_.checks.value = tls;
  checks_in_use_ = files;
  changed_();
  log_->info("read the TLS files of checks");
  return {};
}

std::vector<std::string> Credentials::State::warnings() const {
  std::vector<std::string> out;
  if (!tokens.problem.empty()) out.push_back(tokens_warning(tokens.problem));
  if (!tls.problem.empty()) out.push_back(tls_warning(tls.problem));
  if (!checks.problem.empty()) out.push_back(tls_warning(checks.problem));
  if (checks.value)
    for (std::string& warning : checks.value->warnings(net::present_second())) out.push_back(std::move(warning));
  if (!lost_names.empty())
    out.push_back("tls.certificate_file lacks names that the earlier certificate had: " + lost_names +
                  ". Clients that use them cannot connect. This warning ends with the next certificate or a restart");
  if (tokens.value && tokens.value->size() == 0)
    out.push_back("access.tokens_file has no tokens. Add one with `musterd token new`");
  if (std::string doubt = doubt_warning(tokens.value); !doubt.empty()) out.push_back(std::move(doubt));
  if (tls.value)
    for (std::string& flaw : tls.value->flaws(net::present_second())) out.push_back(std::move(flaw));
  if (tls.value && net::present_second() < tls.value->not_before()) out.push_back(not_yet_valid(*tls.value));
  if (tls.value && is_renewal_overdue(*tls.value)) out.push_back(renewal_warning(*tls.value));
  return out;
}

/// Logs the warnings when they change, and once a day.
void Credentials::remind() {
  const auto now = std::chrono::steady_clock::now();
  std::vector<std::string> present = state_.warnings();
  if (present == logged_ && now < next_reminder_) return;
  logged_ = std::move(present);
  next_reminder_ = now + reminder_period;
  for (const std::string& warning : logged_)
    log_->log(warning == doubt_warning(state_.tokens.value) ? spdlog::level::warn : spdlog::level::err, "{}", warning);
}

core::WallMs Credentials::certificate_expiry_ms() const {
  const auto& tls = state_.tls.value;
  return tls ? std::chrono::milliseconds(tls->not_after().time_since_epoch()).count() : 0;
}

std::vector<parts::Metric> Credentials::metrics() const {
  std::vector<parts::Metric> out{
      file_error_metric("tokens", !state_.tokens.problem.empty()),
      file_error_metric("tls", !state_.tls.problem.empty() || !state_.checks.problem.empty())};
  if (!state_.checks.value) return out;
  out.push_back({"muster_check_certificate_expiry_seconds",
                 "When a certificate in this file for the TLS of checks expires, in seconds since 1970.",
                 "setting",
                 {}});
  for (const auto& [setting, end] : state_.checks.value->expiries(net::present_second()))
    out.back().series.emplace_back(setting, static_cast<double>(end.time_since_epoch().count()));
  return out;
}

std::vector<peer::Fault> Credentials::faults() const {
  std::vector<peer::Fault> out;
  for (const std::string& problem : {state_.tls.problem, state_.checks.problem})
    if (!problem.empty()) out.push_back(unusable_file_fault("tls", tls_warning(problem)));
  if (!state_.tokens.problem.empty())
    out.push_back(unusable_file_fault("tokens", tokens_warning(state_.tokens.problem)));
  if (const auto& tls = state_.tls.value; tls && time_left(*tls) <= alarming_expiry)
    out.push_back(expiry_fault(
        tls->not_after(), is_renewal_overdue(*tls) ? renewal_warning(*tls) : "it " + expiry_text(tls->not_after())));
  if (!state_.checks.value) return out;
  const auto now = net::present_second();
  for (const auto& [setting, end] : state_.checks.value->expiries(now))
    if (end - now <= alarming_expiry) out.push_back(expiry_fault(end, "one in " + setting + " " + expiry_text(end)));
  return out;
}

}  // namespace muster::app
