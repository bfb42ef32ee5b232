#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/consul/part_encoder.hpp"
#include "server/api/http/http.hpp"
#include "server/api/lists/live_list.hpp"

namespace muster::api::consul {

/// The body for one question. All who ask it share it.
struct Answer : EncodedList {
  /// `last` is the last answer to the question, or null. `now_s` is from wire::index_seconds(). Any thread.
  Answer(const ListSource& source, const Answer* last, std::uint64_t now_s);
  Answer(const Answer&) = delete;
  Answer& operator=(const Answer&) = delete;

  SegmentParts<ListPart> parts;
  Shares shares;
  std::string text;                               ///< empty for a long array, which is sent from the parts
  std::vector<std::string_view> plain;            ///< the pieces of the body
  std::string compressed;                         ///< empty for a short body, or if memory was short
  bool has_instances = false;                     ///< in its source, whether or not they are selected
  std::string_view worst_status = wire::passing;  ///< only for Question::Kind::agent_health

  /// Of the body, and so the same at nodes with the same instances. For the list of services it also covers the
  /// definitions of their instances, since APISIX reads those again only when the index of that list changes.
  std::uint64_t hash = 0;
  /// Grows with each change of the hash, and is at least the time of that change: see wire::Index.
  std::uint64_t counter = 0;
  bool has_collided = false;  ///< the last change does not show in the bits of the hash that an index has

  bool empty() const { return text == "[]" || text == "{}"; }

 private:
  void encode_parts(const ListSource& source, const SegmentParts<ListPart>* known);
  void join_parts(const ListSource& source);
};
using AnswerPtr = std::shared_ptr<const Answer>;

Response answer_response(const AnswerPtr& answer, bool accepts_gzip, std::uint64_t index);

}  // namespace muster::api::consul
