#include "proto/model/payload.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cassert>
#include <limits>
#include <new>

// Layout: one format byte, then the fields in the order of their tags. Empty fields are left out. A field is a tag
// byte, the length of the value as a varint, and the value. A number is a varint. A metadata entry is a key and a
// value, each after its length. Unknown flags and tags are skipped, but releases up to 0.5.0 refuse an unknown tag.
namespace muster::model {
namespace {

constexpr char format = 1;

enum Tag : std::uint8_t {
  tag_flags = 1,
  tag_port,
  tag_secure_port,
  tag_country,
  tag_host_name,
  tag_address,
  tag_zone,
  tag_vip,
  tag_secure_vip,
  tag_home_page,
  tag_status_page,
  tag_health_check,
  tag_secure_health_check,
  tag_app_group,
  tag_asg_name,
  tag_sid,
  tag_data_center,
  tag_data_center_metadata,
  tag_metadata,
  first_unknown_tag,
};

constexpr std::uint64_t flag_id_given = 1;
constexpr std::uint64_t flag_coordinating = 2;
constexpr std::uint64_t flag_other_api = 4;  // looks_native() is wrong about this instance
constexpr unsigned empty_texts_shift = 3;
constexpr unsigned node_choice_shift = 19;  // 0 if usual_node_choice() is right about this instance
constexpr std::uint64_t node_choice_mask = 7;
/// The last metadata entry is the check. Releases without checks show it as metadata.
constexpr std::uint64_t flag_check = std::uint64_t{1} << 22;
constexpr std::string_view check_key = "muster-check";

/// Tells from the fields which API an instance came through, because earlier releases did not store that. The native
/// API always sets the id and both VIP addresses, and has no default for the secure port or the URLs. Eureka's clients
/// send URLs, or a secure port that is disabled. This rule is part of the format, so it never changes. Since only its
/// exceptions are stored, a usual registration packs to the same bytes in every release, and nodes see it as unchanged.
template <typename Fields>
bool looks_native(const Fields& fields) {
  return fields.id_given && !fields.vip_address.empty() && !fields.secure_vip_address.empty() &&
         (fields.secure_port.enabled || fields.secure_port.number == 0) &&
         (fields.home_page_url.empty() || fields.status_page_url.empty());
}

/// The rule for the instances of 0.2.0 and earlier, which did not store it. Like looks_native(), this is part of the
/// format. The Nacos API has always added the metadata `nacos-name`, with the same text as the VIP address.
template <typename Fields>
NodeChoice usual_node_choice(const Fields& fields) {
  if (!fields.native) return NodeChoice::sticky;
  const auto is_nacos_name = [&fields](const auto& entry) {
    return entry.first == std::string_view("nacos-name") && entry.second == fields.vip_address;
  };
  return std::ranges::any_of(fields.metadata, is_nacos_name) ? NodeChoice::any : NodeChoice::avoids_isolated;
}

std::uint64_t flags_of(const Instance& instance) {
  const bool usual = instance.node_choice == usual_node_choice(instance);
  return (instance.id_given ? flag_id_given : 0) | (instance.coordinating ? flag_coordinating : 0) |
         (instance.native != looks_native(instance) ? flag_other_api : 0) | (instance.checks.empty() ? 0 : flag_check) |
         std::uint64_t{instance.empty_texts.bits} << empty_texts_shift |
         (usual ? 0 : static_cast<std::uint64_t>(instance.node_choice) << node_choice_shift);
}

struct TextField {
  std::string Instance::*of_instance;
  std::string_view PayloadView::*of_view;
};

/// In the order of their tags, from tag_host_name on. A new text cannot join them, since its tag must be the last.
constexpr std::array<TextField, tag_data_center - tag_host_name + 1> text_fields{{
    {&Instance::host_name, &PayloadView::host_name},
    {&Instance::address, &PayloadView::address},
    {&Instance::zone, &PayloadView::zone},
    {&Instance::vip_address, &PayloadView::vip_address},
    {&Instance::secure_vip_address, &PayloadView::secure_vip_address},
    {&Instance::home_page_url, &PayloadView::home_page_url},
    {&Instance::status_page_url, &PayloadView::status_page_url},
    {&Instance::health_check_url, &PayloadView::health_check_url},
    {&Instance::secure_health_check_url, &PayloadView::secure_health_check_url},
    {&Instance::app_group, &PayloadView::app_group},
    {&Instance::asg_name, &PayloadView::asg_name},
    {&Instance::sid, &PayloadView::sid},
    {&Instance::data_center, &PayloadView::data_center},
}};

std::size_t varint_size(std::uint64_t value) {
  return value < 0x80 ? 1 : (static_cast<std::size_t>(std::bit_width(value)) + 6) / 7;
}

// These write at `out`, and return the end of what they wrote.

char* put_varint(char* out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) *out++ = static_cast<char>(value | 0x80);
  *out++ = static_cast<char>(value);
  return out;
}

char* put_text(char* out, const std::string& text) {
  return std::char_traits<char>::copy(put_varint(out, text.size()), text.data(), text.size()) + text.size();
}

/// Writes fields at `end`, where the room that a SizeBound has found for the same fields must be.
struct FieldWriter {
  void number(Tag tag, std::uint64_t value) {
    *end = static_cast<char>(tag);
    end = put_varint(put_varint(end + 1, varint_size(value)), value);
  }
  void text(std::size_t tag, const std::string& value) {
    if (value.empty()) return;
    *end = static_cast<char>(tag);
    end = put_text(end + 1, value);
  }
  void entry(Tag tag, const std::string& key, const std::string& value) {
    *end = static_cast<char>(tag);
    char* const out =
        put_varint(end + 1, varint_size(key.size()) + key.size() + varint_size(value.size()) + value.size());
    end = put_text(put_text(out, key), value);
  }

  char* end;
};

/// Finds a size that the output of a FieldWriter does not exceed.
struct SizeBound {
  static constexpr std::size_t framing = 1 + 3 * 10;  // a field has a tag and up to three varints

  void number(Tag, std::uint64_t) { size += framing; }
  void text(std::size_t, const std::string& value) { size += framing + value.size(); }
  void entry(Tag, const std::string& key, const std::string& value) { size += framing + key.size() + value.size(); }

  std::size_t size = 0;
};

std::uint64_t port_bits(Port port) {
  return std::uint64_t{port.number} << 1 | (port.enabled ? 1u : 0u);
}

/// The only list of what is packed, so that no field is written without room for it.
template <typename Out>
void put_fields(const Instance& instance, Out& out) {
  out.number(tag_flags, flags_of(instance));
  out.number(tag_port, port_bits(instance.port));
  out.number(tag_secure_port, port_bits(instance.secure_port));
  out.number(tag_country, static_cast<std::uint32_t>(instance.country_id));
  for (std::size_t i = 0; i < text_fields.size(); ++i)
    out.text(tag_host_name + i, instance.*text_fields[i].of_instance);
  for (const auto& [key, value] : instance.data_center_metadata) out.entry(tag_data_center_metadata, key, value);
  for (const auto& [key, value] : instance.metadata) out.entry(tag_metadata, key, value);
  if (!instance.checks.empty()) [[unlikely]]
    out.entry(tag_metadata, std::string(check_key), stored_checks(instance.checks));
}

/// Reads bytes that may be damaged. Every function returns false if it fails.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

  bool done() const { return at_ == end_; }

  bool byte(std::uint8_t& value) {
    if (done()) return false;
    value = static_cast<std::uint8_t>(*at_++);
    return true;
  }

  bool varint(std::uint64_t& value) {
    std::uint8_t part = 0;
    if (!byte(part)) return false;
    value = part;
    if (part < 0x80) [[likely]]
      return true;
    value &= 0x7fU;
    for (unsigned shift = 7; part >= 0x80; shift += 7) {
      if (shift >= 64 || !byte(part)) return false;
      value |= std::uint64_t{part & 0x7fU} << shift;
    }
    return true;
  }

  bool text(std::string_view& out) {
    std::uint64_t size = 0;
    if (!varint(size) || size > static_cast<std::size_t>(end_ - at_)) return false;
    out = {at_, size};
    at_ += size;
    return true;
  }

 private:
  const char* at_;
  const char* end_;
};

/// Calls `read(tag, value)` for each field up to the tag `last`. Returns false as soon as `read` does.
template <typename Read>
bool read_fields(std::string_view bytes, std::uint8_t last, Read read) {
  Reader reader(bytes);
  std::uint8_t tag = 0;
  if (!reader.byte(tag) || tag != format) return false;
  std::string_view field;
  for (std::uint8_t before = 0; reader.byte(tag) && tag <= last; before = tag)
    if (tag < before || !reader.text(field) || !read(tag, field)) return false;
  return true;
}

bool read_number(std::string_view field, std::uint64_t& value) {
  Reader reader(field);
  return reader.varint(value) && reader.done();
}

bool read_port(std::string_view field, Port& port) {
  std::uint64_t bits = 0;
  if (!read_number(field, bits) || bits > 0x1ffff) return false;
  port = Port{static_cast<std::uint16_t>(bits >> 1), (bits & 1) != 0};
  return true;
}

bool read_entry(std::string_view field, std::vector<std::pair<std::string_view, std::string_view>>& entries) {
  Reader reader(field);
  std::string_view key, value;
  if (!reader.text(key) || !reader.text(value) || !reader.done()) return false;
  entries.emplace_back(key, value);
  return true;
}

/// Call it after all other fields are read.
void apply_flags(std::uint64_t flags, PayloadView& view) {
  if ((flags & flag_check) != 0 && !view.metadata.empty()) {
    view.checks = PackedChecks(view.metadata.back().second);
    view.metadata.pop_back();
  }
  view.id_given = (flags & flag_id_given) != 0;
  view.coordinating = (flags & flag_coordinating) != 0;
  view.native = looks_native(view) != ((flags & flag_other_api) != 0);
  view.empty_texts.bits = static_cast<std::uint16_t>(flags >> empty_texts_shift);
  const auto choice = static_cast<NodeChoice>(flags >> node_choice_shift & node_choice_mask);
  view.node_choice = choice >= NodeChoice::sticky && choice <= NodeChoice::any ? choice : usual_node_choice(view);
}

bool read_country(std::string_view field, PayloadView& view) {
  std::uint64_t value = 0;
  if (!read_number(field, value)) return false;
  view.country_id = static_cast<std::int32_t>(static_cast<std::uint32_t>(value));
  return true;
}

bool read_field(std::uint8_t tag, std::string_view field, PayloadView& view, std::uint64_t& flags) {
  if (tag >= tag_host_name && tag <= tag_data_center) {
    view.*text_fields[std::size_t{tag} - tag_host_name].of_view = field;
    return true;
  }
  switch (tag) {
    case tag_flags:
      return read_number(field, flags);
    case tag_port:
      return read_port(field, view.port);
    case tag_secure_port:
      return read_port(field, view.secure_port);
    case tag_country:
      return read_country(field, view);
    case tag_data_center_metadata:
      return read_entry(field, view.data_center_metadata);
    case tag_metadata:
      return read_entry(field, view.metadata);
    default:
      return tag >= first_unknown_tag;
  }
}

}  // namespace

Payload::Payload(std::string_view bytes) {
  assert(bytes.size() <= std::numeric_limits<std::uint32_t>::max());
  char* const memory = static_cast<char*>(::operator new(sizeof(Block) + bytes.size()));
  bytes.copy(memory + sizeof(Block), bytes.size());
  block_.reset(new (memory) Block{1, static_cast<std::uint32_t>(bytes.size())}, /*add_ref=*/false);
}

void Payload::Block::release() noexcept {
  if (owners.fetch_sub(1, std::memory_order_acq_rel) == 1) ::operator delete(this);
}

[[gnu::flatten]] Payload pack(const Instance& instance) {
  thread_local std::string buffer;  // reuses its memory, because this runs at every registration
  SizeBound bound{sizeof format};
  put_fields(instance, bound);
  if (buffer.size() < bound.size) buffer.resize(bound.size);
  buffer[0] = format;
  FieldWriter writer{buffer.data() + sizeof format};
  put_fields(instance, writer);
  return Payload(std::string_view(buffer.data(), writer.end));
}

// Most fields are so short that calls would cost more than reading them, so the two readers are flattened.
[[gnu::flatten]] bool unpack(std::string_view bytes, PayloadView& view) {
  auto data_center_metadata = std::move(view.data_center_metadata);  // these keep their memory
  auto metadata = std::move(view.metadata);
  data_center_metadata.clear();
  metadata.clear();
  view = {};
  view.data_center_metadata = std::move(data_center_metadata);
  view.metadata = std::move(metadata);

  std::uint64_t flags = flag_id_given;
  const auto read = [&](std::uint8_t tag, std::string_view field) { return read_field(tag, field, view, flags); };
  if (!read_fields(bytes, std::numeric_limits<std::uint8_t>::max(), read)) return false;
  apply_flags(flags, view);
  return true;
}

[[gnu::flatten]] Addresses addresses_in(std::string_view bytes) {
  Addresses out;
  read_fields(bytes, tag_secure_vip, [&out](std::uint8_t tag, std::string_view field) {
    if (tag == tag_address) out.address = field;
    if (tag == tag_vip) out.vip_address = field;
    if (tag == tag_secure_vip) out.secure_vip_address = field;
    if (tag == tag_port) return read_port(field, out.port);
    return tag != tag_secure_port || read_port(field, out.secure_port);
  });
  return out;
}

[[gnu::flatten]] bool begin_alike(std::string_view bytes, std::string_view other) {
  std::size_t size = sizeof format;
  while (size + 1 < bytes.size() && static_cast<std::uint8_t>(bytes[size]) <= tag_secure_vip) {
    const auto length = static_cast<std::uint8_t>(bytes[size + 1]);
    if (length >= 0x80) return bytes == other;  // so long a field is rare
    size += 2U + length;
  }
  return size < bytes.size() && size < other.size() && static_cast<std::uint8_t>(bytes[size]) > tag_secure_vip &&
         bytes.substr(0, size + 1) == other.substr(0, size + 1);
}

[[gnu::flatten]] bool has_check(std::string_view bytes) {
  std::uint64_t flags = 0;
  read_fields(bytes, tag_flags, [&flags](std::uint8_t, std::string_view field) { return read_number(field, flags); });
  return (flags & flag_check) != 0;
}

PayloadView unpacked(std::string_view bytes) {
  PayloadView view;
  unpack(bytes, view);
  return view;
}

std::vector<Check> checks_in(std::string_view bytes) {
  return unpacked(bytes).checks.all();
}

Payload with_checks(std::string_view bytes, const std::vector<Check>& checks) {
  const std::string check = checks.empty() ? stored_check({}) : stored_checks(checks);
  std::string_view before;
  read_fields(bytes, tag_metadata, [&before](std::uint8_t, std::string_view field) { return before = field, true; });
  const auto start = static_cast<std::size_t>(before.data() - bytes.data());
  std::string entry(SizeBound::framing + check_key.size() + check.size(), '\0');
  FieldWriter writer{entry.data()};
  writer.entry(tag_metadata, std::string(check_key), check);
  return Payload(std::string(bytes.substr(0, start - varint_size(before.size()) - 1))
                     .append(entry.data(), writer.end)
                     .append(bytes.substr(start + before.size())));
}

namespace {

Payload with_text(std::string_view bytes, std::uint8_t wanted, const std::string& text) {
  std::size_t start = sizeof format, end = start;  // of the field, which may be missing
  read_fields(bytes, wanted, [&](std::uint8_t tag, std::string_view field) {
    end = static_cast<std::size_t>(field.data() - bytes.data()) + field.size();
    if (tag < wanted) start = end;
    return true;
  });
  std::string field(SizeBound::framing + text.size(), '\0');
  FieldWriter writer{field.data()};
  writer.text(wanted, text);
  return Payload(std::string(bytes.substr(0, start)).append(field.data(), writer.end).append(bytes.substr(end)));
}

}  // namespace

Payload with_address(std::string_view bytes, const std::string& address) {
  return with_text(bytes, tag_address, address);
}

Payload with_host_name(std::string_view bytes, const std::string& name) {
  return with_text(bytes, tag_host_name, name);
}

Payload with_unknown_fields(std::string_view bytes, std::string_view earlier) {
  std::string_view last = earlier.substr(0, sizeof format);
  read_fields(earlier, first_unknown_tag - 1, [&](std::uint8_t, std::string_view field) { return last = field, true; });
  return Payload(std::string(bytes).append(last.data() + last.size(), earlier.data() + earlier.size()));
}

std::vector<std::string> payload_capabilities() {
  return {"payload-tags=" + std::to_string(first_unknown_tag - 1),
          "check-kinds=" + std::to_string(check_kind_names.size())};
}

bool has_check_that_warns(const PayloadView& view) {
  const auto warns = [](const Check& check) { return check.state == CheckState::warning; };
  return !view.checks.empty() && std::ranges::any_of(view.checks.all(), warns);
}

std::string_view effective_zone(const PayloadView& view) {
  if (!view.zone.empty()) return view.zone;
  for (const auto& [key, value] : view.metadata)
    if (key == "zone") return value;
  for (const auto& [key, value] : view.data_center_metadata)
    if (key == "availability-zone") return value;
  return {};
}

}  // namespace muster::model
