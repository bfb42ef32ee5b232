#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "config/settings.hpp"
#include "server/api/access/tokens.hpp"
#include "server/net/checks/check_tls.hpp"
#include "server/net/tls/tls_context.hpp"

// Reads the tokens file and the files of TLS. All functions work on any thread. Problems name the setting of the file.
namespace muster::app {

inline constexpr std::size_t credential_bytes_max = 4 << 20;

/// The contents of files that belong together.
struct FileTexts {
  std::vector<std::string> texts;
  std::string problem;  ///< empty if all could be read

  bool operator==(const FileTexts&) const = default;
};

/// The files of TLS, in the two parts that can be replaced one without the other.
struct TlsFiles {
  FileTexts certificate;  ///< and its key
  FileTexts authorities;  ///< of the other side

  bool operator==(const TlsFiles&) const = default;
};

using TokensPtr = std::shared_ptr<const api::Tokens>;

/// These may block on the disk. Without a path in the settings, there are no texts. The tokens file is given
/// byte for byte, since `musterd token` changes it in place.
FileTexts read_tokens_file(const std::string& path);
TlsFiles read_tls_files(const config::Tls& settings);
TlsFiles read_tls_files(const config::Checks& settings);

/// These return null if there are no texts, or else the result or the problem.
std::variant<TokensPtr, std::string> tokens_of(const FileTexts& files);
std::variant<net::TlsContextPtr, std::string> tls_context_of(const TlsFiles& files);
std::variant<net::CheckTlsPtr, std::string> check_tls_of(const TlsFiles& files);

}  // namespace muster::app
