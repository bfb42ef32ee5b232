#include "server/app/settings/credential_files.hpp"

#include <system_error>
#include <utility>

#include "config/input_file.hpp"
#include "proto/model/text_file.hpp"

namespace muster::app {
namespace {

void add_file(FileTexts& out, const std::string& setting, const std::string& path) {
  if (path.empty() || !out.problem.empty()) return;
  config::BoundedFile file = config::read_input_file(path, credential_bytes_max + 1);
  const std::string& text = out.texts.emplace_back(std::move(file.text));
  if (file.error != 0)
    out.problem = setting + " " + path + " cannot be read: " + config::input_error_text(file.error) +
                  ". Check the path and the rights of the user that musterd runs as";
  else if (text.size() > credential_bytes_max)
    out.problem = setting + " " + path + " must not be longer than 4 MiB";
}

void add_pem(FileTexts& out, const std::string& setting, const std::string& path) {
  add_file(out, setting, path);
  if (path.empty() || !out.problem.empty()) return;
  if (auto text = model::text_of_file(out.texts.back()))
    out.texts.back() = std::move(*text);
  else
    out.problem = setting + " " + path + " " + text.error();
}

}  // namespace

FileTexts read_tokens_file(const std::string& path) {
  FileTexts out;
  add_file(out, "access.tokens_file", path);
  return out;
}

TlsFiles read_tls_files(const config::Tls& settings) {
  TlsFiles out;
  add_pem(out.certificate, "tls.certificate_file", settings.certificate_file);
  add_pem(out.certificate, "tls.key_file", settings.key_file);
  add_pem(out.authorities, "tls.client_ca_file", settings.client_ca_file);
  return out;
}

TlsFiles read_tls_files(const config::Checks& settings) {
  TlsFiles out;
  add_pem(out.certificate, "checks.certificate_file", settings.certificate_file);
  add_pem(out.certificate, "checks.key_file", settings.key_file);
  add_pem(out.authorities, "checks.ca_file", settings.ca_file);
  return out;
}

std::variant<TokensPtr, std::string> tokens_of(const FileTexts& files) {
  if (!files.problem.empty()) return files.problem;
  if (files.texts.empty()) return TokensPtr();
  auto parsed = api::Tokens::parse(files.texts.front());
  if (const auto* problem = std::get_if<std::string>(&parsed)) return "access.tokens_file, " + *problem;
  return std::make_shared<const api::Tokens>(std::get<api::Tokens>(std::move(parsed)));
}

std::variant<net::TlsContextPtr, std::string> tls_context_of(const TlsFiles& files) {
  const auto& [certificate, authorities] = files;
  if (!certificate.problem.empty()) return certificate.problem;
  if (!authorities.problem.empty()) return authorities.problem;
  if (certificate.texts.empty()) return net::TlsContextPtr();
  net::TlsContext::Files pem{certificate.texts.at(0), certificate.texts.at(1), std::nullopt};
  if (!authorities.texts.empty()) pem.client_authorities = authorities.texts.front();
  return net::TlsContext::for_server(pem);
}

std::variant<net::CheckTlsPtr, std::string> check_tls_of(const TlsFiles& files) {
  const auto& [certificate, authorities] = files;
  if (!certificate.problem.empty()) return certificate.problem;
  if (!authorities.problem.empty()) return authorities.problem;
  if (certificate.texts.empty() && authorities.texts.empty()) return net::CheckTlsPtr();
  net::CheckTls::Files pem;
  if (!authorities.texts.empty()) pem.authorities = authorities.texts.front();
  if (!certificate.texts.empty()) {
    pem.certificates = certificate.texts.at(0);
    pem.key = certificate.texts.at(1);
  }
  return net::CheckTls::from(pem);
}

}  // namespace muster::app
