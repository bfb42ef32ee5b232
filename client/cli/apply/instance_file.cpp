#include "client/cli/apply/instance_file.hpp"

#include <cerrno>
#include <set>
#include <system_error>

#include "client/cli/credential_files.hpp"
#include "client/cli/failure.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"
#include "proto/model/service_name.hpp"
#include "proto/model/text_file.hpp"

namespace muster::cli {
namespace {

std::string read_whole(const std::string& path) {
  constexpr std::size_t bytes_max = 32 << 20;
  const auto content = content_of(path == "-" ? "/dev/stdin" : path, bytes_max);
  if (!content) throw Failure(exit_usage, path + " cannot be read: " + std::generic_category().message(errno));
  if (content->size() > bytes_max) throw Failure(exit_usage, path + " is larger than 32 MiB");
  auto text = model::text_of_file(*content);
  if (!text) throw Failure(exit_usage, path + " " + text.error());
  return *std::move(text);
}

/// Empty if the entry may be sent.
std::string fault_of(const Document& entry) {
  if (entry.members().empty()) return "is not an object with a service, an id and a check";
  for (const char* name : {"service", "id"}) {
    const std::string text = entry[name].text();
    if (text.empty()) return std::string("has no ") + name;
    if (model::without_blanks(text) != text) return std::string("has spaces around its ") + name + "; remove them";
  }
  if (!entry["check"]) return R"(has no check; {"kind": "none"} keeps an instance without checking it)";
  // The node would register the address of this machine.
  if (entry["address"].text(entry["host_name"].text()).empty()) return "has neither an address nor a host_name";
  return "";
}

/// A version such as 15.10 loses its last digit as a number. One warning for each key is enough.
void warn_of_fractions(const std::vector<Document>& entries) {
  std::set<std::string> keys;
  for (const Document& entry : entries) {
    for (const auto& [key, value] : entry["metadata"].members()) {
      const bool is_fraction = value.text() == value.json() && value.text().find('.') != std::string::npos;
      if (is_fraction && keys.insert(key).second)
        note(joined({"warning: the metadata", key, "of", name_of(entry), "is a number, and is stored as",
                     value.text() + "; put it in quotes to keep it as written"},
                    " "));
    }
  }
}

}  // namespace

std::vector<Document> read_instance_file(const std::string& path) {
  const std::string text = read_whole(path);
  if (const std::string fault = Document::syntax_error(text); !fault.empty())
    throw Failure(exit_usage, path + " is not valid JSON: " + fault);
  const Document all = Document::parse(text);
  if (!all.is_array()) throw Failure(exit_usage, path + " must have an array of instances: [{...}, {...}]");
  std::vector<Document> entries;
  std::set<std::pair<std::string, std::string>> seen;
  for (const Document& entry : all.items()) {
    const std::string service = model::service_key(entry["service"].text());
    std::string fault = fault_of(entry);
    if (fault.empty() && !seen.emplace(service, entry["id"].text()).second) fault = "repeats " + name_of(entry);
    if (!fault.empty())
      throw Failure(exit_usage, joined({path + ": entry", std::to_string(entries.size() + 1), fault}, " "));
    entries.push_back(entry.with("service", service).with("id", entry["id"].text()));
  }
  warn_of_fractions(entries);
  return entries;
}

}  // namespace muster::cli
