#include "proto/consul/read.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "proto/consul/read_check.hpp"
#include "proto/model/sorting.hpp"
#include "proto/model/utf8.hpp"

namespace muster::consul {
namespace {

using model::Check;
using model::CheckKind;

constexpr std::size_t catalog_checks_max = 256;

class BodyReader : public FieldReader {
 public:
  bool service(Element value, Service& out);
  bool catalog_update(Element value, CatalogUpdate& out);
  bool catalog_removal(Element value, CatalogRemoval& out);
  bool update(Element value, Check& out);

 private:
  bool service_field(const std::string& name, Element part, Service& out);
  bool weights(Element value, Weights& out);
  bool meta(Element value, model::Metadata& out);
  bool locality(Element value, Locality& out);
  bool tagged_addresses(Element value, std::vector<TaggedAddress>& out);
  bool check_of_service(Element value, Service& out);
  bool check_of_catalog(Element value, std::vector<CatalogCheck>& out);
  bool default_scope(Element value) {
    return v1::trimmed_text(value) == "default" || refuse_if_set(value, "is not supported");
  }
};

bool BodyReader::update(Element value, Check& out) {
  bool has_state = false;
  const bool read = fields(value, [&](const std::string& name, Element part) {
    if (name == "status") return has_state = read_state(*this, part, out.state);
    return name != "output" || text(part, out.note);
  });
  return read && (has_state || fail("Status", "is missing"));
}

bool BodyReader::weights(Element value, Weights& out) {
  if (is_unset(value)) return true;
  const bool read = fields(value, [&](const std::string& name, Element part) {
    if (name == "passing") return number(part, Weights::max, out.passing);
    return name != "warning" || number(part, Weights::max, out.warning);
  });
  return read && (out.passing > 0 || fail("Weights.Passing", "must be at least 1"));
}

/// Orders the entries, so that equal maps give equal payloads.
bool BodyReader::meta(Element value, model::Metadata& out) {
  const bool read =
      fields(value, [&](const std::string&, Element part) { return text(part, out.emplace_back(field(), "").second); });
  model::stable_sort(out, {}, &model::Metadata::value_type::first);
  const auto same_key = [](const auto& a, const auto& b) { return a.first == b.first; };
  out.erase(std::unique(out.begin(), out.end(), same_key), out.end());
  return read;
}

bool BodyReader::locality(Element value, Locality& out) {
  if (!value.is_object()) return warn_if_set(value, "is ignored: it must be an object");
  return fields(value, [&](const std::string& name, Element part) {
    if (name == "region") return text_or_warn(part, out.region);
    return name != "zone" || text_or_warn(part, out.zone);
  });
}

bool BodyReader::tagged_addresses(Element value, std::vector<TaggedAddress>& out) {
  const bool read = fields(value, [&](const std::string&, Element one) {
    TaggedAddress& added = out.emplace_back(TaggedAddress{field()});
    return fields(one, [&](const std::string& name, Element part) {
      if (name == "address") return text(part, added.address);
      return name != "port" || number(part, std::numeric_limits<std::uint16_t>::max(), added.port);
    });
  });
  model::stable_sort(out, {}, &TaggedAddress::tag);
  return read;
}

bool BodyReader::check_of_service(Element value, Service& out) {
  Check one;
  std::string ignored;
  if (!read_check(*this, value, one, ignored)) return false;
  if (one.kind != CheckKind::none) out.checks.push_back(std::move(one));
  return true;
}

bool may_delay_each_other(const std::vector<Check>& checks) {
  for (const Check& slow : checks)
    for (const Check& frequent : checks)
      if (&slow != &frequent && slow.is_run() && frequent.is_run() && slow.timeout() > frequent.interval()) return true;
  return false;
}

bool BodyReader::service_field(const std::string& name, Element part, Service& out) {
  constexpr const char* no_mesh = "is not supported: muster has no service mesh";
  if (name == "name") return text(part, out.name);
  if (name == "id") return text(part, out.id);
  if (name == "address") return text(part, out.address);
  if (name == "port") return number(part, std::numeric_limits<std::uint16_t>::max(), out.port);
  if (name == "tags") return items(part, [&](Element tag) { return text(tag, out.tags.emplace_back()); });
  if (name == "taggedaddresses") return tagged_addresses(part, out.tagged_addresses);
  if (name == "meta") return meta(part, out.meta);
  if (name == "weights") return weights(part, out.weights);
  if (name == "checks") return items(part, [&](Element one) { return check_of_service(one, out); });
  if (name == "check") {
    const std::size_t before = out.checks.size();  // it comes first, wherever it stands
    if (!check_of_service(part, out)) return false;
    std::rotate(out.checks.begin(), out.checks.begin() + static_cast<std::ptrdiff_t>(before), out.checks.end());
    return true;
  }
  if (name == "locality") return locality(part, out.locality);
  if (name == "enabletagoverride") return boolean_or_warn(part, out.enables_tag_override);
  if (name == "kind" && v1::trimmed_text(part) == "typical") return true;
  if (name == "kind" || name == "proxy") return refuse_if_set(part, no_mesh);
  if (name == "connect")
    return fields(part, [&](const std::string& inner, Element member) {
      return inner == "sidecarservice" ? fail(field(), no_mesh) : refuse_if_set(member, no_mesh);
    });
  if (name == "ports" || name == "socketpath") return refuse_if_set(part, "is not supported: give Address and Port");
  if (name == "namespace" || name == "partition") return default_scope(part);
  // Tools send back what they have read.
  if (name == "createindex" || name == "modifyindex" || name == "contenthash" || name == "datacenter") return true;
  return ignore(name, part);
}

bool BodyReader::service(Element value, Service& out) {
  const bool read =
      fields(value, [&](const std::string& name, Element part) { return service_field(name, part, out); });
  if (read && may_delay_each_other(out.checks))
    warn("Interval", "may be exceeded: the checks of one instance run in turn, and another has a longer Timeout");
  // Later versions of Consul may add fields. But with a misspelt check, the instance would be UP for ever.
  if (read && out.checks.empty() && !unknown_field().empty())
    return fail(unknown_field(), "is an unknown field, and the service has no check");
  return read && (!out.name.empty() || fail("Name", "is missing"));
}

/// The nodes run a Definition, as consul-esm does. Without one, the status stays until a request names the check again.
bool BodyReader::check_of_catalog(Element value, std::vector<CatalogCheck>& out) {
  Check given{.kind = CheckKind::ttl, .interval_s = Check::span_max_s, .state = model::CheckState::failing}, defined;
  std::string service_id, type, ignored;
  const bool read = fields(value, [&](const std::string& name, Element part) {
    if (name == "checkid") return text(part, given.id);
    if (name == "name") return text(part, given.name);
    if (name == "notes") return text(part, given.description);
    if (name == "output") return text_or_warn(part, given.note);
    if (name == "serviceid") return text_or_warn(part, service_id);
    if (name == "type") return text_or_warn(part, type);
    if (name == "status") return is_unset(part) || read_state(*this, part, given.state);
    return name != "definition" || read_check(*this, part, defined, ignored);
  });
  if (!read || is_unset(value)) return read;
  if (type == "maintenance" || given.id == "muster:" + service_id)
    return warn("Check", "is ignored: it only shows a drain or an override");
  if (out.size() == catalog_checks_max)
    return fail("Checks", "may have at most " + std::to_string(catalog_checks_max) + " items");
  given.note.resize(model::utf8_prefix(given.note, Check::note_bytes_max).size());
  Check check = defined.is_run() ? std::move(defined) : given;
  // This also makes a given status part of the definition, so that it wins over a node that has missed it.
  check.starts_passed = !given.fails();
  check.id = given.id.empty() ? given.name : given.id;
  check.name = given.name;
  check.description = given.description;
  const bool is_copied = !check.is_run() && (type == "http" || type == "tcp" || type == "grpc");
  out.push_back({std::move(check), std::move(service_id), is_copied});
  return true;
}

/// What the fields `Check` and `Checks` of a catalog/register contain, both beside `Service` and within it.
struct CheckFields {
  bool has_empty_list = false;
  bool has_check = false;  ///< even one that is ignored

  void note(const std::string& name, Element part) {
    if (name == "check" && !is_unset(part)) has_check = true;
    if (simdjson::dom::array list; name == "checks" && !part.get(list))
      (list.size() == 0 ? has_empty_list : has_check) = true;
  }
};

bool BodyReader::catalog_update(Element value, CatalogUpdate& out) {
  CheckFields check_fields;
  const bool read = fields(value, [&](const std::string& name, Element part) {
    check_fields.note(name, part);
    if (name == "node") return text(part, out.node);
    if (name == "address") return text(part, out.node_address);
    if (name == "datacenter") return text(part, out.datacenter);
    if (name == "skipnodeupdate") return boolean_or_warn(part, out.keeps_node);
    if (name == "check") return check_of_catalog(part, out.checks);
    if (name == "checks") return items(part, [&](Element item) { return check_of_catalog(item, out.checks); });
    if (name == "service" && !is_unset(part))
      return fields(part, [&, &service = out.service.emplace()](const std::string& inner, Element member) {
        check_fields.note(inner, member);
        return service_field(inner == "service" ? "name" : inner, member, service);
      });
    if (name == "id" || name == "nodemeta" || name == "taggedaddresses")
      return warn_if_set(part, "is ignored: muster keeps only the name, the address and the checks of a node");
    if (name == "namespace" || name == "partition") return default_scope(part);
    return ignore(name, part);
  });
  if (!read) return false;
  // An empty list removes the checks. Consul keeps them, and a tool that changes only a service, such as
  // Terraform, sends an empty list with SkipNodeUpdate.
  out.removes_checks = out.service && check_fields.has_empty_list && !check_fields.has_check && !out.keeps_node;
  if (out.service && out.service->name.empty()) return fail("Service.Service", "is missing");
  if (!out.service && out.checks.empty() && !unknown_field().empty())
    return fail(unknown_field(), "is an unknown field, and Service is missing");
  return !out.node.empty() || fail("Node", "is missing");
}

bool BodyReader::catalog_removal(Element value, CatalogRemoval& out) {
  bool has_service = false;
  const bool read = fields(value, [&](const std::string& name, Element part) {
    if (name == "node") return text(part, out.node);
    if (name == "datacenter") return text(part, out.datacenter);
    if (name == "serviceid") return is_unset(part) || text(part, out.service_id);
    if (name == "checkid") return is_unset(part) || text(part, out.check_id);
    if (name == "namespace" || name == "partition") return default_scope(part);
    // Scripts send the body of the registration again.
    if (name == "service" && !is_unset(part)) {
      const auto read_id = [&](const std::string& inner, Element member) {
        return inner != "id" || text(member, out.service_id);
      };
      has_service = true;
      return fields(part, read_id);
    }
    return name == "address" || name == "id" || name == "nodemeta" || name == "taggedaddresses" ||
           name == "skipnodeupdate" || ignore(name, part);
  });
  if (!read) return false;
  if (!out.service_id.empty()) out.check_id.clear();
  // With a misspelt ServiceID, the whole node would go.
  const std::string other = has_service ? "Service" : unknown_field();
  if (out.service_id.empty() && out.check_id.empty() && !other.empty())
    return fail(other, "is an unknown field, and ServiceID is missing");
  return !out.node.empty() || fail("Node", "is missing");
}

void give_default_names(Service& out) {
  if (out.id.empty()) out.id = out.name;
  std::size_t number = 0;
  for (Check& check : out.checks) {
    const std::string suffix = out.checks.size() > 1 ? ":" + std::to_string(++number) : "";
    if (check.id.empty()) check.id = "service:" + out.id + suffix;
    if (check.name.empty()) check.name = "Service '" + out.name + "' check";
  }
}

/// Checks without a name, and those within the service, are the service's own.
void name_checks_of_service(Service& service, std::vector<CatalogCheck>& checks) {
  const std::size_t inner_count = service.checks.size();
  for (const CatalogCheck& given : checks) service.checks.push_back(given.check);
  give_default_names(service);
  checks.insert(checks.begin(), inner_count, CatalogCheck{});
  for (std::size_t at = 0; at < checks.size(); ++at) {
    CatalogCheck& given = checks[at];
    if (given.check.id.empty() && given.service_id.empty()) given.service_id = service.id;
    if (given.service_id.empty() || given.service_id == service.id || given.service_id == service.name)
      given.check = std::move(service.checks[at]);
  }
  service.checks.clear();
}

}  // namespace

Reading read_service(std::string_view body, int depth_max, Service& out) {
  BodyReader reader;
  Reading reading = reader.run(body, depth_max, [&](Element root) { return reader.service(root, out); });
  give_default_names(out);
  return reading;
}

Reading read_catalog_update(std::string_view body, int depth_max, CatalogUpdate& out) {
  BodyReader reader;
  return reader.run(body, depth_max, [&](Element root) {
    if (!reader.catalog_update(root, out)) return false;
    if (out.service) name_checks_of_service(*out.service, out.checks);
    return std::ranges::none_of(out.checks, [](const CatalogCheck& given) { return given.check.id.empty(); }) ||
           reader.fail("CheckID", "is missing");
  });
}

Reading read_catalog_removal(std::string_view body, int depth_max, CatalogRemoval& out) {
  BodyReader reader;
  return reader.run(body, depth_max, [&](Element root) { return reader.catalog_removal(root, out); });
}

Reading read_added_check(std::string_view body, int depth_max, AddedCheck& out) {
  BodyReader reader;
  return reader.run(body, depth_max, [&](Element root) {
    if (!read_check(reader, root, out.check, out.service_id)) return false;
    if (out.check.name.empty()) return reader.fail("Name", "is missing");
    if (out.check.id.empty()) out.check.id = out.check.name;
    if (out.check.kind == CheckKind::none) return reader.fail("TTL", "is missing; or give HTTP, TCP or GRPC");
    return !out.service_id.empty() ||
           reader.fail("ServiceID",
                       "is missing: an agent has no checks of its node here, so add the check to each service");
  });
}

Reading read_check_update(std::string_view body, int depth_max, Check& out) {
  BodyReader reader;
  return reader.run(body, depth_max, [&](Element root) { return reader.update(root, out); });
}

}  // namespace muster::consul
