#include "client/cli/hosts.hpp"

#include <algorithm>
#include <functional>
#include <set>

#include "client/cli/register/port.hpp"
#include "client/cli/selection.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// Returns the host of `HOST:PORT` or `[ADDRESS]:PORT`, or else the text.
std::string without_port(const std::string& text) {
  if (text.starts_with('[')) return text.substr(1, text.find(']') - 1);
  return std::ranges::count(text, ':') == 1 ? text.substr(0, text.find(':')) : text;
}

void check_host_value(const std::string& option, const std::string& value) {
  const std::string host = without_port(value);
  const bool is_address = normal_address(host.substr(0, host.find('/'))).has_value();
  if (option == "--address" && !is_address) {
    throw Failure(exit_usage,
                  "--address must be an IP address or a network, not \"" + value + "\"; --host takes a name");
  }
  if (host == value) return;
  throw Failure(exit_usage, option + " takes no port and no brackets; write " + option + " " + host +
                                " for the whole host, or SERVICE ID for one instance");
}

bool is_about_hosts(const std::pair<std::string, std::string>& filter) {
  return is_one_of(filter.first, {"address", "host"});
}

void read_at_hosts(Session& session, const Admin::Query& filters, const std::set<std::string>& hosts,
                   const std::function<void(const Document& page)>& take) {
  constexpr std::size_t filters_max = 50;  // nodes take 100 values, and limit the length of a URL
  for (auto host = hosts.begin(); host != hosts.end();) {
    Admin::Query query = filters;
    query.emplace_back("host", *host++);
    while (host != hosts.end() && query.size() < filters_max) query.emplace_back("host", *host++);
    session.read_pages("/v1/instances", query, take);
  }
}

}  // namespace

void check_host_options(const Arguments& arguments) {
  for (const char* option : {"--address", "--host"}) {
    for (const std::string& value : arguments.texts(option)) check_host_value(option, value);
  }
}

void warn_of_partial_hosts(Session& session, const Admin::Query& query, const std::vector<Document>& selected) {
  if (std::ranges::none_of(query, is_about_hosts)) return;
  Admin::Query others;
  for (const auto& filter : query) {
    if (!is_about_hosts(filter)) {
      others.push_back(filter);
    } else if (session.read(session.admin().instances({filter, {"limit", "0"}}))["total"].number() == 0) {
      note(filter.first == "host" && !normal_address(filter.second)
               ? "warning: no instance has registered with the host " + filter.second +
                     ", or all have left; many have only an address, so try --address"
               : "warning: no instance is registered with the address " + filter.second);
    }
  }
  std::set<std::string> hosts;
  std::set<std::string> seen;
  for (const Document& instance : selected) {
    hosts.insert({instance["address"].text(), instance["host_name"].text()});
    seen.insert(key_of(instance));
  }
  hosts.erase("");
  std::vector<std::string> missed;
  read_at_hosts(session, others, hosts, [&](const Document& page) {
    for (const Document& one : page["instances"].items()) {
      if (!seen.insert(key_of(one)).second) continue;
      missed.push_back(name_of(one) + " (" + one["host_name"].text() + " at " + one["address"].text() + ")");
    }
  });
  if (!missed.empty()) note("warning: these are not selected, but may be on the same host: " + first_of(missed));
}

}  // namespace muster::cli
