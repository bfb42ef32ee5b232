#include <pugixml.hpp>

#include <algorithm>
#include <optional>

#include "proto/eureka/builder.hpp"
#include "proto/eureka/read.hpp"
#include "proto/eureka/scalars.hpp"
#include "proto/eureka/text.hpp"
#include "proto/eureka/xml_scan.hpp"

namespace muster::eureka {
namespace {

constexpr unsigned parse_options = pugi::parse_cdata | pugi::parse_escapes | pugi::parse_eol |
                                   pugi::parse_wconv_attribute | pugi::parse_ws_pcdata_single;

/// Returns the text directly inside an element, including CDATA sections.
std::string text_of(pugi::xml_node element) {
  std::string text;
  for (const pugi::xml_node child : element.children())
    if (child.type() == pugi::node_pcdata || child.type() == pugi::node_cdata) text.append(child.value());
  return text;
}

bool is_element(pugi::xml_node node) {
  return node.type() == pugi::node_element;
}

bool has_elements(pugi::xml_node node) {
  const auto children = node.children();
  return std::any_of(children.begin(), children.end(), is_element);
}

struct StringWriter final : pugi::xml_writer {
  std::string text;
  void write(const void* data, std::size_t size) override { text.append(static_cast<const char*>(data), size); }
};

/// Returns the value of a metadata entry: its text, or its elements as XML.
std::string value_of(pugi::xml_node entry) {
  if (!has_elements(entry)) return text_of(entry);
  StringWriter writer;
  for (const pugi::xml_node child : entry.children()) child.print(writer, "", pugi::format_raw, pugi::encoding_utf8);
  return std::move(writer.text);
}

class XmlReader {
 public:
  ReadResult read(pugi::xml_node root) {
    const std::string_view name = root.name();
    if (name != "instance" && name != "com.netflix.appinfo.InstanceInfo")
      return ReadError{"", "has the root element <" + std::string(name) + ">; send <instance>"};
    for (const pugi::xml_node element : root.children()) {
      if (!is_element(element)) continue;
      if (auto error = read_field(element)) return *std::move(error);
    }
    if (auto error = builder_.finish()) return *std::move(error);
    return std::move(registration_);
  }

 private:
  std::optional<ReadError> read_field(pugi::xml_node element) {
    const Field field = find_field(element.name());
    switch (field) {
      case Field::unknown:
        return std::nullopt;
      case Field::port:
      case Field::secure_port:
        return read_port(field, element);
      case Field::data_center_info:
      case Field::lease_info:
      case Field::metadata:
        read_parts(field, element);
        return std::nullopt;
      default:
        break;
    }
    // An element that has only other elements is absent, not an empty text.
    const auto text = text_of(element);
    if (!text.empty() || !element.find_child(is_element)) builder_.set(field, text);
    return std::nullopt;
  }

  std::optional<ReadError> read_port(Field field, pugi::xml_node element) {
    PortParts parts;
    parts.add("$", text_of(element));
    parts.add("port", element.attribute("port").value());
    parts.add("@enabled", element.attribute("enabled").value());
    for (const pugi::xml_node part : element.children())
      if (is_element(part)) parts.add(part.name(), text_of(part));
    return builder_.set_port(field, parts);
  }

  void read_parts(Field field, pugi::xml_node element) {
    if (field == Field::data_center_info) return read_data_center(element);
    if (field == Field::lease_info) return read_lease(element);
    builder_.start_metadata();
    for (const pugi::xml_node entry : element.children())
      if (is_element(entry)) builder_.add_metadata(decode_xml_name(entry.name()), value_of(entry));
  }

  void read_data_center(pugi::xml_node element) {
    const pugi::xml_attribute type = element.attribute("class");
    if (!type && !has_elements(element)) return;
    const std::string name = text_of(element.child("name"));
    const bool named = !name.empty() || type.value() == amazon_class;
    if (data_center_named_ && !named) return;
    data_center_named_ = named;
    builder_.start_data_center();
    builder_.set_data_center_class(type.value());
    builder_.set_data_center_name(name);
    for (const pugi::xml_node entry : element.child("metadata").children())
      if (is_element(entry)) builder_.add_data_center_metadata(decode_xml_name(entry.name()), value_of(entry));
  }

  void read_lease(pugi::xml_node element) {
    builder_.start_lease();
    for (const pugi::xml_node entry : element.children())
      if (is_element(entry) && RegistrationBuilder::is_lease_key(entry.name()))
        builder_.set_lease(entry.name(), text_of(entry));
  }

  Registration registration_;
  RegistrationBuilder builder_{registration_};
  bool data_center_named_ = false;  ///< then a repeated <dataCenterInfo> without a name counts as absent
};

}  // namespace

ReadResult read_xml(std::string_view body, int depth_max) {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  if (body.starts_with(byte_order_mark)) body.remove_prefix(byte_order_mark.size());
  if (trim(body).empty()) return ReadError{"", "is empty; send one instance as XML"};
  if (std::optional<XmlProblem> problem = scan_xml(body, depth_max)) {
    ReadError error{"", std::move(problem->text)};
    if (problem->is_too_deep) error.setting = "http.body_depth";
    return error;
  }

  std::string copy(body);  // the parser modifies its input
  pugi::xml_document document;
  const pugi::xml_parse_result parsed =
      document.load_buffer_inplace(copy.data(), copy.size(), parse_options, pugi::encoding_utf8);
  if (!parsed) return ReadError{"", std::string("is not well-formed XML: ").append(parsed.description())};
  return XmlReader().read(document.document_element());
}

}  // namespace muster::eureka
