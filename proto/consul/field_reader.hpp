#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "proto/consul/read.hpp"
#include "proto/model/ascii.hpp"
#include "proto/v1/parse.hpp"

// What the readers of a service and of a check share. Only for the files of this folder.
namespace muster::consul {

using v1::Element;

/// Libraries send the fields that a program has not set with the zero of their type.
bool is_unset(Element value);

/// Walks through one body, and keeps its first error and its warnings. Each function returns false after an error.
class FieldReader {
 public:
  /// Calls `read(root)` unless the body is no JSON.
  template <class Read>
  Reading run(std::string_view body, int depth_max, Read read) {
    v1::Document document;
    if (auto error = document.parse(body, depth_max)) return {std::move(error), {}};
    if (!read(document.root())) return {faults_.take(), {}};
    return {std::nullopt, std::move(warnings_)};
  }
  /// Calls `read(name, value)` for each member that is not null. field() has its name as it was sent.
  template <class Read>
  bool fields(Element value, Read read) {
    simdjson::dom::object members;
    if (value.get(members)) return faults_.wrong(field_, "an object", value);
    for (const auto member : members) {
      field_ = member.key;
      std::string name = model::to_lower(member.key);
      std::erase(name, '_');
      if (!member.value.is_null() && !read(name, member.value)) return false;
    }
    return true;
  }
  /// Calls `read(value)` for each item.
  template <class Read>
  bool items(Element value, Read read) {
    simdjson::dom::array all;
    if (value.get(all)) return faults_.wrong(field_, "an array", value);
    for (const Element item : all)
      if (!item.is_null() && !read(item)) return false;
    return true;
  }
  template <class Number>
  bool number(Element value, std::uint64_t max, Number& out) {
    std::uint64_t read = 0;
    if (!v1::read_integer(value, field_, 0, max, read, faults_)) return false;
    out = static_cast<Number>(read);
    return true;
  }

  bool text(Element value, std::string& out) { return v1::read_text(value, field_, out, faults_); }
  bool boolean(Element value, bool& out) { return v1::read_boolean(value, field_, out, faults_); }

  // These only warn of a wrong value: they read fields that a registration can do without.
  bool text_or_warn(Element value, std::string& out);
  bool boolean_or_warn(Element value, bool& out);
  bool count_or_warn(Element value, std::uint32_t& out);

  bool fail(std::string field, std::string message) { return faults_.add(std::move(field), std::move(message)); }
  bool wrong(std::string_view wanted, Element value) { return faults_.wrong(field_, wanted, value); }
  bool refuse_if_set(Element value, const char* why) { return is_unset(value) || fail(field_, why); }
  bool warn(std::string_view field, std::string_view message);
  bool warn_if_set(Element value, std::string_view message) { return is_unset(value) || warn(field_, message); }
  /// For a field that the caller does not know.
  bool ignore(const std::string& name, Element value);

  const std::string& field() const { return field_; }
  /// The last one that ignore() has seen with a value, or an empty text.
  const std::string& unknown_field() const { return unknown_field_; }

 private:
  v1::Faults faults_;
  std::string warnings_;
  std::string field_{v1::whole_body};
  std::string unknown_field_;
};

}  // namespace muster::consul
