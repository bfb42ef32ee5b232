// The layout of etcd's endpoints manager and gRPC resolver. A value is {"Op":0,"Addr":"HOST:PORT","Metadata":ANY}.
#include <nlohmann/json.hpp>

#include "client/sync/etcd/layouts.hpp"
#include "proto/model/ascii.hpp"

namespace muster::sync::etcd {
namespace {

/// Takes the texts, numbers and booleans of an object. Anything but an object becomes the entry `metadata`.
void read_metadata(const nlohmann::json& metadata, Entry& entry) {
  const auto add = [&entry](const std::string& key, const nlohmann::json& value) {
    if (value.is_string()) entry.metadata[key] = value.get<std::string>();
    if (value.is_number() || value.is_boolean()) entry.metadata[key] = value.dump();
  };
  if (!metadata.is_object()) return add("metadata", metadata);
  for (auto field = metadata.begin(); field != metadata.end(); ++field) add(field.key(), *field);
}

class EndpointsLayout final : public PrefixLayout {
 public:
  using PrefixLayout::PrefixLayout;

 private:
  Result<void> read_value(const std::string& value, Entry& entry) const override {
    const auto object = nlohmann::json::parse(value, nullptr, /*allow_exceptions=*/false);
    if (!object.is_object()) {
      return Error(ErrorKind::invalid, read_address(value, entry)
                                           ? "the value is a plain address, as in --layout go-zero"
                                           : "the value is not a JSON object");
    }
    // Go reads the names of fields in any letter case.
    for (auto field = object.begin(); field != object.end(); ++field) {
      if (model::equal_ignoring_case(field.key(), "Op") && field->is_number() && *field == 1)
        return Error(ErrorKind::invalid, "Op is 1, which stands for a deleted endpoint");
      if (model::equal_ignoring_case(field.key(), "Metadata")) read_metadata(*field, entry);
      if (model::equal_ignoring_case(field.key(), "Addr") && field->is_string())
        read_address(field->get<std::string>(), entry);
    }
    if (entry.port == 0) return Error(ErrorKind::invalid, "Addr is missing, or is not HOST:PORT");
    return {};
  }

  /// Without metadata: grpc-go compares that of two addresses with ==, which panics for a JSON object.
  std::string value_of(const Entry& copy) const override {
    const std::string address =
        nlohmann::json(address_of(copy)).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
    return R"({"Op":0,"Addr":)" + address + R"(,"Metadata":null})";
  }
};

}  // namespace

Result<std::unique_ptr<Layout>> make_endpoints_layout(const std::string& path) {
  return std::unique_ptr<Layout>(std::make_unique<EndpointsLayout>(path));
}

}  // namespace muster::sync::etcd
