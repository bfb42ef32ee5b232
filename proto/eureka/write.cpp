#include "proto/eureka/write.hpp"

#include "proto/eureka/text.hpp"
#include "proto/eureka/write_json.hpp"
#include "proto/eureka/write_xml.hpp"

namespace muster::eureka {

void write_instance(std::string& out, const InstanceOut& instance, Format format, Shape shape) {
  if (format == Format::json)
    shape == Shape::full ? json::write_full(out, instance) : json::write_compact(out, instance);
  else
    shape == Shape::full ? xml::write_full(out, instance) : xml::write_compact(out, instance);
}

void write_single(std::string& out, const InstanceOut& instance, Format format) {
  if (format == Format::xml) return xml::write_full(out, instance);
  out.append(R"({"instance":)");
  json::write_full(out, instance);
  out.push_back('}');
}

void open_list(std::string& out, std::string_view version, std::string_view hash, Format format, Shape shape) {
  if (format == Format::json) {
    out.append(R"({"applications":{)");
    if (shape == Shape::full) {
      json::put_version_and_hash(out, version, hash);
      out.push_back(',');
    }
    out.append(R"("application":[)");
  } else {
    out.append("<applications>");
    if (shape == Shape::full) xml::put_version_and_hash(out, version, hash);
  }
}

void close_list(std::string& out, std::string_view version, std::string_view hash, Format format, Shape shape) {
  if (format == Format::json) {
    out.push_back(']');
    if (shape == Shape::compact) {
      out.push_back(',');
      json::put_version_and_hash(out, version, hash);
    }
    out.append("}}");
  } else {
    if (shape == Shape::compact) xml::put_version_and_hash(out, version, hash);
    out.append("</applications>");
  }
}

void open_application(std::string& out, std::string_view app, Format format) {
  if (format == Format::json) {
    out.append(R"({"name":")");
    append_json_escaped(out, app);
    out.append(R"(","instance":[)");
  } else {
    out.append("<application><name>");
    append_xml_escaped(out, app);
    out.append("</name>");
  }
}

void close_application(std::string& out, Format format) {
  out.append(format == Format::json ? "]}" : "</application>");
}

void open_application_document(std::string& out, std::string_view app, Format format) {
  if (format == Format::json) out.append(R"({"application":)");
  open_application(out, app, format);
}

void close_application_document(std::string& out, Format format) {
  close_application(out, format);
  if (format == Format::json) out.push_back('}');
}

std::string hash_code(const std::array<std::size_t, model::status_count>& counts) {
  // Sorted by the bytes of the names, as clients compute it.
  constexpr model::Status ordered[] = {model::Status::down, model::Status::out_of_service, model::Status::starting,
                                       model::Status::unknown, model::Status::up};
  std::string out;
  for (const model::Status status : ordered) {
    const std::size_t count = counts[static_cast<std::size_t>(status)];
    if (count == 0) continue;
    out.append(model::to_string(status)).push_back('_');
    append_number(out, static_cast<std::int64_t>(count));
    out.push_back('_');
  }
  return out;
}

}  // namespace muster::eureka
