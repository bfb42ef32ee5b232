#include "server/net/tls/tls_certificates.hpp"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>

#include "proto/v1/json_writer.hpp"

namespace muster::net {
namespace {

/// Clients give up long before. It also ends the search if authorities have signed each other.
constexpr std::size_t path_steps_max = 10;

CertificateTime time_of(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return CertificateTime(std::chrono::seconds(::timegm(&parts)));
}

/// Authorities also use other encodings, such as UTF-16.
std::string utf8_of(const ASN1_STRING* text) {
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, text);
  if (size < 0) return {};
  std::string out(bytes, bytes + size);
  OPENSSL_free(bytes);
  return out;
}

std::string ip_address_text(const ASN1_OCTET_STRING* bytes) {
  char text[INET6_ADDRSTRLEN] = {};
  const int size = ASN1_STRING_length(bytes);
  if (size == 4 || size == 16)
    ::inet_ntop(size == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(bytes), text, sizeof text);
  return text;
}

/// Returns an e-mail address, or a user principal name of Active Directory. Empty for other names.
std::string account_in(const GENERAL_NAME* name) {
  std::string out;
  if (name->type == GEN_EMAIL) out = utf8_of(name->d.rfc822Name);
  if (name->type == GEN_OTHERNAME && OBJ_obj2nid(name->d.otherName->type_id) == NID_ms_upn &&
      name->d.otherName->value->type == V_ASN1_UTF8STRING)
    out = utf8_of(name->d.otherName->value->value.utf8string);
  return out.find('@') == std::string::npos ? std::string() : out;  // it must not pass for a name of another kind
}

/// The last one is the most specific (RFC 2818 3.1), as in DC=org, DC=example, CN=Users, CN=shop. Some authorities
/// write subjects backwards: they end with the country or the domain.
std::string common_name_in(const X509_NAME* subject) {
  const auto kind_at = [&](int at) {
    return OBJ_obj2nid(X509_NAME_ENTRY_get_object(X509_NAME_get_entry(subject, at)));
  };
  const int count = X509_NAME_entry_count(subject);
  if (count == 0) return {};
  const int last = kind_at(count - 1);
  const bool backwards = kind_at(0) == NID_commonName && (last == NID_domainComponent || last == NID_countryName);
  for (int at = backwards ? 0 : count - 1; at >= 0; --at)
    if (kind_at(at) == NID_commonName) return utf8_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  return {};
}

bool has_issued(X509* authority, X509* certificate) {
  return X509_check_issued(authority, certificate) == X509_V_OK;
}

bool is_self_signed(X509* certificate) {
  return X509_self_signed(certificate, /*verify_signature=*/0) == 1;
}

bool have_one_issuer(const X509* a, const X509* b) {
  return X509_NAME_cmp(X509_get_issuer_name(a), X509_get_issuer_name(b)) == 0;
}

}  // namespace

std::vector<Certificate> read_certificates(std::string_view text) {
  // Vault writes no line end after a certificate, so `cat` puts the next one into the same line.
  constexpr std::string_view joined = "----------BEGIN";
  std::string lines(text);
  for (std::size_t at = lines.find(joined); at != std::string::npos; at = lines.find(joined, at))
    lines.insert(at + 5, "\n");
  const std::unique_ptr<BIO, int (*)(BIO*)> reader(BIO_new_mem_buf(lines.data(), static_cast<int>(lines.size())),
                                                   BIO_free);
  char no_password[] = "";  // without it, OpenSSL would ask on the terminal
  std::vector<Certificate> out;
  while (X509* next = PEM_read_bio_X509(reader.get(), nullptr, nullptr, no_password)) out.emplace_back(next, X509_free);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) out.clear();
  ERR_clear_error();
  return out;
}

CertificateTime valid_from(const X509* certificate) {
  return time_of(X509_get0_notBefore(certificate));
}

CertificateTime valid_until(const X509* certificate) {
  return time_of(X509_get0_notAfter(certificate));
}

std::string why_outdated(const X509* certificate, CertificateTime now) {
  const auto text = [](CertificateTime time) { return v1::rfc3339(time.time_since_epoch().count() * 1000); };
  if (now >= valid_until(certificate)) return "expired at " + text(valid_until(certificate));
  if (now < valid_from(certificate)) return "is not valid before " + text(valid_from(certificate));
  return {};
}

std::vector<api::CertificateName> names_in(const X509* certificate) {
  std::vector<api::CertificateName> out, later;
  auto* const names =
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names, i);
    if (name->type == GEN_DNS || name->type == GEN_URI)
      out.push_back({utf8_of(name->d.ia5), /*any_case=*/name->type == GEN_DNS});
    else
      later.push_back({name->type == GEN_IPADD ? ip_address_text(name->d.ip) : account_in(name), /*any_case=*/true});
  }
  GENERAL_NAMES_free(names);
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  out.push_back({common_name_in(subject), /*any_case=*/false});
  for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_pkcs9_emailAddress, at)) >= 0;) {
    std::string address = utf8_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    if (address.find('@') != std::string::npos) later.push_back({std::move(address), /*any_case=*/true});
  }
  out.insert(out.end(), later.begin(), later.end());
  std::erase_if(out, [](const api::CertificateName& name) { return name.text.empty(); });
  ERR_clear_error();
  return out;
}

std::string hosts_lost(const X509* before, X509* after) {
  std::string out;
  const auto add = [&](const std::string& host) { out += (out.empty() ? "" : ", ") + host; };
  auto* const names = static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(before, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names, i);
    if (name->type == GEN_DNS) {
      const std::string host = utf8_of(name->d.ia5);
      if (X509_check_host(after, host.data(), host.size(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 0)
        add(host);
    } else if (name->type == GEN_IPADD) {
      const std::string host = ip_address_text(name->d.ip);
      if (X509_check_ip_asc(after, host.c_str(), 0) == 0) add(host);
    }
  }
  GENERAL_NAMES_free(names);
  ERR_clear_error();
  return out;
}

bool is_authority(X509* certificate) {
  return X509_check_ca(certificate) != 0 || is_self_signed(certificate);
}

CertificatePath::CertificatePath(std::span<const Certificate> file, CertificateTime now)
    : now_(now), steps_{file.front().get()} {
  while (!outdated_ && steps_.size() < path_steps_max && !has_issued(steps_.back(), steps_.back())) {
    X509* best = nullptr;
    for (const Certificate& each : file) {
      if (!has_issued(each.get(), steps_.back())) continue;
      if (!why_outdated(each.get(), now).empty())
        outdated_ = each.get();
      else if (!best || valid_until(each.get()) > valid_until(best))
        best = each.get();
    }
    if (!best) return;
    steps_.push_back(best);
    outdated_ = nullptr;
  }
}

std::vector<X509*> CertificatePath::needed() const {
  std::vector<X509*> out = steps_;
  if (outdated_ && steps_.size() == 1) out.push_back(outdated_);
  return out;
}

std::string CertificatePath::problem_after(const CertificatePath& in_use, std::span<const Certificate> others) const {
  const auto outdated = [&](const X509* one) { return "has a certificate that " + why_outdated(one, now_); };
  if (!why_outdated(steps_.front(), now_).empty()) return outdated(steps_.front());
  if (have_one_issuer(steps_.back(), in_use.steps_.back())) return {};
  // Bundles of public authorities end with a cross-certificate of a retired root. Clients stop before they reach it.
  if (outdated_ &&
      (steps_.size() == 1 || has_issued(outdated_, outdated_) || have_one_issuer(outdated_, in_use.steps_.back())))
    return outdated(outdated_);
  if (steps_.size() > 1 || in_use.steps_.size() == 1 || is_self_signed(in_use.steps_[1])) return {};
  X509* const leaf = steps_.front();
  if (has_issued(in_use.steps_[1], leaf))
    return "lacks the certificate of the intermediate CA, which the earlier file had; append it";
  const auto is_its_root = [&](const Certificate& one) {
    return is_self_signed(one.get()) && has_issued(one.get(), leaf);
  };
  if (is_self_signed(leaf) || std::ranges::any_of(others, is_its_root)) return {};
  return "has a certificate from another CA, but not the certificate of that CA; append it, even if it "
         "is a root";
}

}  // namespace muster::net
