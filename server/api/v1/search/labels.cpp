#include "server/api/v1/search/labels.hpp"

#include <iterator>

#include "proto/model/tags.hpp"
#include "server/api/v1/instance_document.hpp"

namespace muster::api::v1 {

void Labels::insert(Values& values, std::string_view value) {
  if (value.empty() || values.contains(value)) return;
  has_more_ = has_more_ || value.size() > value_bytes_max || values.size() == values_max;
  if (value.size() <= value_bytes_max) values.emplace(value);
  if (values.size() > values_max) values.erase(std::prev(values.end()));
}

void Labels::add(const InstanceDocument& instance) {
  insert(versions_, instance.metadata("version").value_or(""));
  if (const auto tags = instance.metadata(model::tags_key))
    for (const std::string& tag : model::read_tags(*tags)) insert(tags_, tag);
}

void Labels::add(const Labels& other) {
  for (const std::string& version : other.versions_) insert(versions_, version);
  for (const std::string& tag : other.tags_) insert(tags_, tag);
  has_more_ = has_more_ || other.has_more_;
}

void Labels::write(muster::v1::JsonWriter& out) const {
  out.key("versions").open_array();
  for (const std::string& version : versions_) out.text(version);
  out.close_array().key("tags").open_array();
  for (const std::string& tag : tags_) out.text(tag);
  out.close_array().boolean("more_labels", has_more_);
}

}  // namespace muster::api::v1
