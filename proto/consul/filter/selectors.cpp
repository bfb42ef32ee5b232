#include "proto/consul/filter/selectors.hpp"

#include <array>
#include <functional>

namespace muster::consul {
namespace {

template <auto member>
std::string text_of_service(const Item& item) {
  return std::invoke(member, item.listed.service);
}

template <auto member>
std::string text_of_check(const Item& item) {
  return std::string(item.check->*member);
}

struct NamedField {
  std::array<std::string_view, 5> names;  ///< by ItemForm; empty if that has no such field
  Field field;
};

constexpr NamedField named_fields[] = {
    {{"Service", "Service.Service", "ServiceName", "ServiceName"},
     {Field::Type::text, text_of_service<&Service::name>}},
    {{"ID", "Service.ID", "ServiceID", "ServiceID"}, {Field::Type::text, text_of_service<&Service::id>}},
    {{"Tags", "Service.Tags", "ServiceTags", "ServiceTags"}, {Field::Type::tags}},
    {{"Meta", "Service.Meta", "ServiceMeta"}, {Field::Type::meta}},
    {{"Address", "Service.Address", "ServiceAddress"}, {Field::Type::text, text_of_service<&Service::shown_address>}},
    {{"Port", "Service.Port", "ServicePort"},
     {Field::Type::number, [](const Item& item) { return std::to_string(item.listed.service.port); }}},
    {{"Kind", "Service.Kind", "ServiceKind"}, {Field::Type::text, [](const Item&) { return std::string(); }}},
    {{"", "Node.Node", "Node", "Node", "Node"}, {Field::Type::text, text_of_service<&Service::node_name>}},
    {{"", "Node.Address", "Address", "", "Address"},
     {Field::Type::text, [](const Item& item) { return item.listed.node_address; }}},
    {{"", "Node.Datacenter", "Datacenter", "", "Datacenter"},
     {Field::Type::text, [](const Item& item) { return std::string(item.datacenter); }}},
    {{"", "Checks.Status", "", "Status"}, {Field::Type::text, text_of_check<&Health::status>, true}},
    {{"", "Checks.CheckID", "", "CheckID"}, {Field::Type::text, text_of_check<&Health::id>, true}},
    {{"", "Checks.Name", "", "Name"}, {Field::Type::text, text_of_check<&Health::name>, true}},
    {{"", "Checks.Type", "", "Type"}, {Field::Type::text, text_of_check<&Health::type>, true}},
    {{"", "Checks.Notes", "", "Notes"}, {Field::Type::text, text_of_check<&Health::notes>, true}},
    {{"", "Checks.Output", "", "Output"}, {Field::Type::text, text_of_check<&Health::output>, true}},
    {{"", "Checks.ServiceName"}, {Field::Type::text, text_of_service<&Service::name>}},
    {{"", "Checks.ServiceID"}, {Field::Type::text, text_of_service<&Service::id>}},
    {{"", "Checks.ServiceTags"}, {Field::Type::tags}},
};

}  // namespace

const Field* find_field(ItemForm form, std::string_view name) {
  for (const NamedField& row : named_fields)
    if (!name.empty() && row.names[static_cast<std::size_t>(form)] == name) return &row.field;
  return nullptr;
}

std::string field_names(ItemForm form) {
  std::string out;
  for (const NamedField& row : named_fields)
    if (const std::string_view name = row.names[static_cast<std::size_t>(form)]; !name.empty())
      out.append(out.empty() ? "" : ", ").append(name);
  return out;
}

}  // namespace muster::consul
