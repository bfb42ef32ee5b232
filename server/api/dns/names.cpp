#include "server/api/dns/names.hpp"

#include <algorithm>
#include <charconv>

#include "proto/dns/records.hpp"
#include "proto/model/hex.hpp"

namespace muster::api::dns {
namespace {

constexpr std::string_view between_scopes = "@@";

std::string_view take_last_label(std::string_view& text) {
  const std::size_t dot = text.rfind('.');
  const std::string_view label = dot == std::string_view::npos ? text : text.substr(dot + 1);
  text = text.substr(0, dot == std::string_view::npos ? 0 : dot);
  return label;
}

NameKind read_address(std::string_view digits, model::IpAddress& out) {
  constexpr std::size_t ipv4_digits = 8, ipv6_digits = 32;
  if (digits.size() != ipv4_digits && digits.size() != ipv6_digits) return NameKind::nothing;
  out.bytes = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  for (std::size_t place = out.bytes.size() - digits.size() / 2; !digits.empty(); ++place, digits.remove_prefix(2))
    if (std::from_chars(digits.data(), digits.data() + 2, out.bytes[place], 16).ptr != digits.data() + 2)
      return NameKind::nothing;
  return NameKind::address;
}

NameKind read_service(std::string_view text, Name& out) {
  std::string_view before_protocol = text;
  out.only_srv = take_last_label(before_protocol) == "_tcp";
  out.label = out.only_srv ? before_protocol : text;
  if (out.label.empty()) return NameKind::branch;
  out.service.clear();
  if (!out.only_srv || out.label.starts_with('_'))
    out.service.append(out.scope).append(out.label.substr(out.only_srv ? 1 : 0));
  return NameKind::service;
}

NameKind read_kind(std::string_view text, const Settings& settings, Name& out) {
  if (text.find('?') != std::string_view::npos) return NameKind::nothing;
  out.scope.clear();
  const std::string_view last = take_last_label(text);
  if (last == "service") return read_service(text, out);
  if (last == "addr") return text.empty() ? NameKind::branch : read_address(text, out.address);
  if (last != "nacos") return NameKind::nothing;
  const std::string_view namespace_id = take_last_label(text), group = take_last_label(text);
  if (namespace_id != settings.shared_namespace || group != settings.shared_group)
    out.scope.append(namespace_id).append(between_scopes).append(group).append(between_scopes);
  return read_service(text, out);
}

std::string_view without_datacenter(std::string_view text, std::string_view datacenter) {
  std::string_view rest = text;
  const std::string_view last = take_last_label(rest);
  return last == datacenter || (last == "dc" && (rest.empty() || take_last_label(rest) == datacenter)) ? rest : text;
}

NameKind read_tagged_kind(std::string_view text, const Settings& settings, Name& out) {
  if (text.empty() || text == "node") return NameKind::branch;
  out.label = text;
  const std::string_view last = take_last_label(out.label);
  if (last == "nacos" || text.find('?') != std::string_view::npos) return NameKind::nothing;
  if (last == "node") return NameKind::host;
  return last.starts_with('_') ? read_service(text, out) : read_kind(text, settings, out);
}

std::string path_of(std::string_view scope, std::string_view rest) {
  return std::string(scope).append(" ").append(rest.rbegin(), rest.rend());
}

}  // namespace

void read_name(std::string_view text, const Settings& settings, Name& out) {
  out.kind = read_kind(text, settings, out);
}

void read_tagged_name(std::string_view text, const Settings& settings, const Registry& registry, Name& out) {
  out.tag.clear();
  out.only_srv = false;
  out.kind = read_tagged_kind(without_datacenter(text, settings.datacenter), settings, out);
  if (out.kind != NameKind::service || out.only_srv || registry.service(out.service)) return;
  std::string_view rest = out.label;
  const std::string_view label = take_last_label(rest);
  if (rest.empty()) {
    if (label.starts_with('_')) out.kind = NameKind::branch;  // the parent of _SERVICE._TAG
    return;
  }
  if (label.starts_with('_') && rest.starts_with('_')) {
    out.only_srv = true;
    out.service = rest.substr(1);
    out.tag = label.substr(1);
    return;
  }
  // A tag may have dots too. The longest name of a service wins.
  std::size_t dot = out.label.find('.');
  while (dot < rest.size() && !registry.service(out.label.substr(dot + 1))) dot = out.label.find('.', dot + 1);
  out.tag = out.label.substr(0, dot);
  out.service = out.label.substr(dot + 1);
}

std::string name_of(const model::IpAddress& address) {
  std::string out;
  for (const char byte : muster::dns::bytes_of(address)) model::append_hex(out, static_cast<std::uint8_t>(byte), 2);
  return out.append(".addr");
}

ParentNames::ParentNames(Registry& registry)
    : paths_(registry, [](std::string_view key) {
        if (key.find('.') == std::string_view::npos) return std::string();
        const std::size_t scope_bytes = key.rfind('@') + 1;  // 0 if there is none
        return path_of(key.substr(0, scope_bytes), key.substr(scope_bytes));
      }) {}

bool ParentNames::has_children(const Name& name) const {
  const auto is_parent = [&](std::string_view label) {
    const std::string prefix = path_of(name.scope, label).append(".");
    const DerivedNames::Row* const found = paths_.lower_bound(prefix);
    return found != nullptr && found->first.starts_with(prefix);
  };
  // `b._TAG` is the parent of `_a.b._TAG`.
  std::string_view before_tag = name.label;
  return is_parent(name.label) ||
         (!name.tag.empty() && take_last_label(before_tag).starts_with('_') && is_parent(before_tag));
}

}  // namespace muster::api::dns
