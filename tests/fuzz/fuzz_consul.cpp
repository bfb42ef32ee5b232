// Reads the input as a filter of each of Consul's lists, and as the definition of a service. A filter must select the
// opposite of its negation, and nothing outside the service that it requires. Checks must survive being stored.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "proto/consul/filter/filter.hpp"
#include "proto/consul/mapping.hpp"
#include "proto/consul/read.hpp"

namespace {

using namespace muster;
using consul::ItemForm;

void require(bool holds) {
  if (!holds) std::abort();
}

void try_filter(const std::string& text, ItemForm form) {
  const auto parsed = consul::parse_filter(text, form), negated = consul::parse_filter("not (" + text + ")", form);
  const auto* const filter = std::get_if<consul::Filter>(&parsed);
  if (filter == nullptr) return require(!std::get<std::string>(parsed).empty());
  consul::Listed listed;
  listed.service.name = "web";
  listed.service.tags = {"a", ""};
  listed.service.meta = {{"k", "v"}};
  for (const std::string_view status : {consul::passing, consul::critical, consul::warning}) {
    const consul::Item item{listed, "dc1"};
    if (const auto* const opposite = std::get_if<consul::Filter>(&negated))
      require(opposite->selects(item) != filter->selects(item));
    require(!filter->selects(item) || filter->required_service().value_or("web") == "web");
    listed.health.push_back({"id", "name", status, "ttl"});
  }
}

void try_definition(const std::string& text) {
  consul::Service service;
  const consul::Reading reading = consul::read_service(text, 32, service);
  require(model::is_header_line("Muster-Warning: " + reading.warnings));
  if (reading.error || service.address.empty()) return;
  consul::normalize(service, /*keeps_loopback=*/false);
  model::Instance instance;
  if (consul::to_instance(service, {}, instance)) return;
  require(consul::service_of(consul::key_of(service), *model::pack(instance), nullptr).checks == service.checks);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(data, data + size);
  for (const ItemForm form :
       {ItemForm::service, ItemForm::health_entry, ItemForm::catalog_entry, ItemForm::check, ItemForm::node})
    try_filter(text, form);
  try_definition(text);
  return 0;
}
