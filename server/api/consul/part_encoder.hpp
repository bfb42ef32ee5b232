#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "proto/v1/json_writer.hpp"
#include "server/api/consul/question.hpp"
#include "server/api/consul/shares.hpp"
#include "server/api/lists/segments.hpp"

namespace muster::api::consul {

/// What the instances of a service have in common in the lists of all services.
struct ServiceForm {
  std::string alias;          ///< empty if it keeps its name
  bool is_hidden = false;     ///< another service has the alias as its name
  bool has_weighted = false;  ///< see WeightSummary

  bool operator==(const ServiceForm&) const = default;
};

/// What one segment adds to a list.
struct ListPart {
  /// For the lists whose elements must be ordered, merged or named when all are known.
  struct Item {
    std::string key;  ///< the name of a service or a node, or an id
    std::string text = {};
    std::string service = {}, service_id = {}, address = {};
    std::set<std::string> tags = {};
  };

  std::string elements;  ///< of an array, with commas between them
  std::vector<Item> items;
  std::uint64_t definitions = 0;  ///< see Answer::hash
  std::string_view worst_status = wire::passing;
  WeightSummary weights;
  std::size_t bytes = 0;

  // It is right only as long as these are.
  Shares shares;
  std::map<std::string, ServiceForm> forms;
};

/// What an answer is made from. Any thread may use it.
struct ListSource {
  Question question;
  Segments segments;
  std::string datacenter;
  /// Null for the list of one service. Otherwise it has all instances, also those that `segments` lacks.
  core::RegistryViewPtr registry = {};
  bool uses_aliases = false;
};

std::string_view worse_status(std::string_view a, std::string_view b);

/// Encodes the instances of segments for one question.
class PartEncoder {
 public:
  /// `source` must outlive this object. Precondition: the filter of the question is valid.
  PartEncoder(const ListSource& source, Shares shares);

  /// Those of the source, with the reserves that this question needs.
  Segments segments() const;
  ListPart encode(const core::Segment& segment);
  /// Whether the same segment would give the same part now.
  bool is_valid(const ListPart& part);

 private:
  bool selects(const wire::Listed& listed, const wire::Health* check = nullptr) const {
    return filter_.selects({listed, source_.datacenter, check});
  }
  bool is_wanted(const wire::Listed& listed) const;
  bool is_healthy_enough(const wire::Listed& listed) const;
  const ServiceForm& form_of(const std::string& service);
  void add(const core::Entry& entry, muster::v1::JsonWriter& out, ListPart& part);
  void write_elements(const wire::Listed& listed, muster::v1::JsonWriter& out, ListPart& part) const;
  void add_items(const core::Entry& entry, const wire::Listed& listed, ListPart& part);

  const ListSource& source_;
  const Question& question_;
  const wire::Filter filter_;
  const Shares shares_;
  std::map<std::string, ServiceForm> forms_;
  std::set<std::string> nodes_in_part_;
};

}  // namespace muster::api::consul
