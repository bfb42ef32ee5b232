#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "server/app/process/background.hpp"
#include "server/app/process/log.hpp"
#include "server/app/settings/credential_files.hpp"
#include "server/core/base/time.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// What a node has made of some files.
template <class Pointer, class Files>
struct FromFiles {
  Pointer value;        ///< from the last files that were right; null if the settings name none
  Files files;          ///< the last files that were tried
  std::string problem;  ///< what was wrong with them
};

/// Keeps the tokens and the TLS contexts up to date with their files. A wrong file changes nothing, and keeps no other
/// from being used. Call every member on the loop.
class Credentials final : public parts::Reporter {
 public:
  struct State {
    FromFiles<TokensPtr, FileTexts> tokens;
    FromFiles<net::TlsContextPtr, TlsFiles> tls;
    FromFiles<net::CheckTlsPtr, TlsFiles> checks;
    std::string lost_names;  ///< that the certificate lacks, although the one before it had them

    /// What an operator must do: wrong files, no tokens, a certificate that expires.
    std::vector<std::string> warnings() const;
  };
  /// Reads all files. May block on the disk.
  static State read(const config::Settings& settings);

  /// `state` is a result of read() without problems. `changed` is called after each change.
  Credentials(boost::asio::io_context& loop, Log& log, const config::Settings& settings, State state,
              std::function<void()> changed);

  /// Reads the files at once. May block on the disk.
  void reload();
  const State& state() const { return state_; }
  /// The scheme that works at all nodes. While plain HTTP is allowed, some may have no certificate yet.
  std::string scheme(const config::Tls& settings) const {
    return state_.tls.value && !settings.allow_plain ? "https" : "http";
  }
  /// When the certificate in use expires. 0 without TLS.
  core::WallMs certificate_expiry_ms() const;

  std::vector<parts::Metric> metrics() const override;
  std::vector<std::string> warnings() const override { return state_.warnings(); }
  std::vector<peer::Fault> faults() const override;

 private:
  struct Found {
    FileTexts tokens;
    TlsFiles tls;
    TlsFiles checks;
  };

  Found read_files() const;
  void check_later();
  void apply_tokens(const FileTexts& files);
  void apply_tls(const TlsFiles& files);
  std::string switch_tls(const TlsFiles& files, net::TlsContext::Time now);
  void apply_checks(const TlsFiles& files);
  std::string switch_checks(const TlsFiles& files, net::TlsContext::Time now);
  void remind();

  Log& log_;
  const std::string tokens_file_;
  const config::Tls tls_files_;
  const config::Checks check_files_;
  State state_;
  TlsFiles tls_in_use_;
  TlsFiles checks_in_use_ = state_.checks.files;
  net::TlsContext::Time retry_checks_at_ = net::TlsContext::Time::max();
  net::TlsContext::Time retry_tls_at_ = net::TlsContext::Time::max();  ///< when refused files may become usable
  std::function<void()> changed_;
  Found last_found_;
  std::vector<std::string> logged_;  ///< the last warnings
  std::chrono::steady_clock::time_point next_reminder_;
  boost::asio::steady_timer timer_;
  std::optional<Background> reader_;  ///< reads on another thread, since a disk may hang; none without files
};

}  // namespace muster::app
