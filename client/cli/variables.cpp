#include "client/cli/variables.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "client/cli/credential_files.hpp"
#include "client/cli/failure.hpp"
#include "proto/model/text_file.hpp"

namespace muster::cli {
namespace {

void check_pem(const std::string& name, const std::string& path, const std::string& wanted) {
  if (path.empty()) return;
  if (::access(path.c_str(), R_OK) != 0) {
    const std::string why = std::generic_category().message(errno);
    throw Failure(exit_usage, with_its_path(name) + " cannot be read: " + why);
  }
  if (const std::string fault = fault_of_pem(path, wanted); !fault.empty())
    throw Failure(exit_usage, with_its_path(name) + " " + fault);
}

}  // namespace

std::string variable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing sets variables
  const std::string text(model::without_blanks(value == nullptr ? "" : value));
  const bool quoted =
      text.size() >= 2 && (text[0] == '"' || text[0] == '\'') && text.find(text[0], 1) == text.size() - 1;
  return quoted ? text.substr(1, text.size() - 2) : text;
}

std::vector<std::string> urls_in(const std::string& list) {
  std::vector<std::string> urls;
  for (std::size_t begin = 0; begin < list.size();) {
    const std::size_t end = std::min(list.find_first_of(",; \t\r\n", begin), list.size());
    std::string url(model::without_blanks(std::string_view(list).substr(begin, end - begin)));
    if (url.size() >= 2 && url.front() == url.back() && (url[0] == '"' || url[0] == '\''))
      url = url.substr(1, url.size() - 2);
    if (!url.empty()) urls.push_back(url);
    begin = end + 1;
  }
  return urls;
}

void set_credentials(Settings& settings) {
  settings.token = variable("MUSTER_TOKEN");
  settings.token_file = rereadable_path(variable("MUSTER_TOKEN_FILE"));
  settings.ca_file = rereadable_path(variable("MUSTER_CA_FILE"));
  settings.certificate_file = rereadable_path(variable("MUSTER_CERTIFICATE_FILE"));
  settings.key_file = rereadable_path(variable("MUSTER_KEY_FILE"));
}

void check_tls_files(const Settings& settings) {
  if (std::ranges::none_of(settings.nodes, [](const std::string& url) { return url.starts_with("https:"); })) return;
  check_pem("MUSTER_CA_FILE", settings.ca_file, "CERTIFICATE");
  check_pem("MUSTER_CERTIFICATE_FILE", settings.certificate_file, "CERTIFICATE");
  check_pem("MUSTER_KEY_FILE", settings.key_file, "PRIVATE KEY");
}

}  // namespace muster::cli
