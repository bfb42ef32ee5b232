#include "client/cli/show/unusable_nodes.hpp"

#include <string>

#include "client/cli/session.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

Document try_node(Settings settings, const std::string& url) {
  settings.nodes = {url};
  settings.log = [](std::string_view) {};
  auto admin = Admin::create(settings);
  const auto response = admin ? admin->summary() : admin.error();
  if (response) return {};
  std::string cause = response.error().message;
  // The library lists the causes in brackets, each after its node.
  if (const std::size_t named = cause.find("(" + url + ": "); named != std::string::npos && cause.ends_with(')'))
    cause = cause.substr(named + url.size() + 3, cause.size() - named - url.size() - 4);
  return Document::object({{"url", url}, {"error", joined({cause, cure_of_connection(cause)}, "; ")}});
}

}  // namespace

UnusableNodes::UnusableNodes(const Arguments& arguments) {
  const Settings settings = settings_for_commands(arguments);
  if (settings.nodes.size() < 2) return;
  for (const std::string& url : settings.nodes)
    results_.push_back(std::async(std::launch::async, try_node, settings, url));
}

std::vector<Document> UnusableNodes::wait() {
  std::vector<Document> out;
  for (std::future<Document>& result : results_) {
    if (Document found = result.get()) out.push_back(std::move(found));
  }
  return out;
}

}  // namespace muster::cli
