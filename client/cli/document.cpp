#include "client/cli/document.hpp"

#include <nlohmann/json.hpp>
#include <set>

#include "client/cpp/src/registry/json.hpp"

namespace muster::cli {

using registry::Json;

Document::Document() : value_(std::make_shared<const Json>()) {}

Document::Document(const std::string& text) : value_(std::make_shared<const Json>(text)) {}

Document::Document(const std::vector<Document>& items) {
  auto array = std::make_shared<Json>(Json::array());
  for (const Document& item : items) array->push_back(*item.value_);
  value_ = std::move(array);
}

Document Document::boolean(bool truth) {
  return Document(std::make_shared<const Json>(truth));
}

Document Document::whole(std::int64_t number) {
  return Document(std::make_shared<const Json>(number));
}

Document Document::object(const Members& members) {
  auto made = std::make_shared<Json>(Json::object());
  for (const auto& [name, value] : members) (*made)[name] = *value.value_;
  return Document(std::move(made));
}

Document Document::parse(std::string_view text) {
  auto parsed = registry::parse_json(text);
  return parsed ? Document(std::move(parsed)) : Document();
}

std::string Document::syntax_error(std::string_view text) {
  std::vector<std::set<std::string>> keys_of_open_objects;
  std::string fault;
  const auto follow = [&](int, Json::parse_event_t event, const Json& value) {
    if (event == Json::parse_event_t::object_start) keys_of_open_objects.emplace_back();
    if (event == Json::parse_event_t::object_end) keys_of_open_objects.pop_back();
    if (event == Json::parse_event_t::key && !keys_of_open_objects.back().insert(registry::text_of(value)).second)
      fault = "an object has the key " + registry::compact(value) + " twice";
    return true;
  };
  try {
    std::ignore = Json::parse(text, follow);
  } catch (const Json::exception& error) {
    constexpr std::size_t shown_bytes_max = 300;  // the message quotes the input
    const std::string message = error.what();
    if (const std::size_t detail = message.find(": syntax error");
        detail != std::string::npos && message.find("invalid literal") != std::string::npos &&
        (message.find("/'") != std::string::npos || message.find("#'") != std::string::npos))
      return message.substr(0, detail).substr(message.find(' ') + 1) + ": JSON has no comments";
    const bool closes = message.find("unexpected ']'; expected '['") != std::string::npos ||
                        message.find("unexpected '}'; expected string") != std::string::npos;
    return message.substr(message.find(' ') + 1, shown_bytes_max) + (closes ? "; remove the comma before it" : "");
  }
  return fault;
}

Document Document::part(const Json& inside) const {
  return Document(std::shared_ptr<const Json>(value_, &inside));
}

Document Document::operator[](const std::string& name) const {
  return part(registry::member(*value_, name.c_str()));
}

Document::operator bool() const {
  return !value_->is_null() && !is_false();
}

bool Document::is_false() const {
  return value_->is_boolean() && !value_->get<bool>();
}

bool Document::is_array() const {
  return value_->is_array();
}

std::string Document::text(std::string_view otherwise) const {
  const std::string found = value_->is_number() ? json() : registry::text_of(*value_);
  return found.empty() ? std::string(otherwise) : found;
}

std::int64_t Document::number() const {
  return registry::number_of(*value_);
}

double Document::real() const {
  return value_->is_number() ? value_->get<double>() : 0;
}

std::vector<Document> Document::items() const {
  std::vector<Document> out;
  if (!value_->is_array()) return out;
  for (const Json& item : *value_) out.push_back(part(item));
  return out;
}

Document::Members Document::members() const {
  Members out;
  if (!value_->is_object()) return out;
  for (const auto& [name, value] : value_->get_ref<const Json::object_t&>()) out.emplace_back(name, part(value));
  return out;
}

Document Document::with(const std::string& name, const Document& value) const {
  auto copy = std::make_shared<Json>(value_->is_object() ? *value_ : Json::object());
  (*copy)[name] = *value.value_;
  return Document(std::move(copy));
}

std::string Document::json() const {
  return registry::compact(*value_);
}

}  // namespace muster::cli
