#include "client/cli/hosts.hpp"

#include <strings.h>

#include <algorithm>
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

/// The addresses of the instances with this host name, or with an id `NAME:PORT`, as `muster register` makes them.
std::set<std::string> addresses_of_host(Session& session, const std::string& name) {
  constexpr std::size_t search_bytes_max = 200;
  const std::string begin = name + ":";
  std::set<std::string> addresses;
  session.read_pages("/v1/instances", {{"host", name}}, [&](const Document& page) {
    for (const Document& one : page["instances"].items()) addresses.insert(one["address"].text());
  });
  session.read_pages("/v1/instances", {{"q", begin.substr(0, search_bytes_max)}}, [&](const Document& page) {
    for (const Document& one : page["instances"].items()) {
      if (strncasecmp(one["id"].text().c_str(), begin.c_str(), begin.size()) == 0)
        addresses.insert(one["address"].text());
    }
  });
  addresses.erase("");
  return addresses;
}

bool is_host_name(const std::pair<std::string, std::string>& filter) {
  return filter.first == "host" && !normal_address(filter.second);
}

}  // namespace

void check_host_options(const Arguments& arguments) {
  for (const char* option : {"--address", "--host"}) {
    for (const std::string& value : arguments.texts(option)) check_host_value(option, value);
  }
}

void read_at_addresses_of_hosts(Session& session, const Admin::Query& query,
                                const std::function<void(const Document& page)>& take) {
  std::set<std::string> addresses;
  Admin::Query others;
  for (const auto& filter : query) {
    if (filter.first != "host") others.push_back(filter);
    if (is_host_name(filter)) addresses.merge(addresses_of_host(session, filter.second));
  }
  read_at_hosts(session, others, addresses, take);
}

void warn_of_partial_hosts(Session& session, const Admin::Query& query, const std::vector<Document>& selected) {
  if (std::ranges::none_of(query, is_about_hosts)) return;
  Admin::Query others;
  for (const auto& filter : query) {
    if (!is_about_hosts(filter)) {
      others.push_back(filter);
    } else if (is_host_name(filter)) {
      if (!addresses_of_host(session, filter.second).empty()) continue;
      note("warning: no instance has registered with the host " + filter.second +
           ", or all have left; many have only an address, so try --address");
    } else if (session.read(session.admin().instances({filter, {"limit", "0"}}))["total"].number() == 0) {
      note("warning: no instance is registered with the address " + filter.second);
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
