#include "server/api/v1/single_parameters.hpp"

#include "proto/model/ascii.hpp"
#include "proto/model/number.hpp"
#include "server/api/v1/parameters.hpp"

namespace muster::api::v1 {

std::optional<Problem> read_each_once(const Query& query, const ReadParameter& read) {
  for (auto one = query.begin(); one != query.end(); ++one) {
    for (auto earlier = query.begin(); earlier != one; ++earlier)
      if (earlier->first == one->first) return query_problem(one->first, one->first + " is given twice.");
    if (auto problem = read(one->first, one->second)) return problem;
  }
  return std::nullopt;
}

std::optional<std::uint64_t> whole_number(std::string_view text, std::uint64_t least, std::uint64_t greatest) {
  const auto number = model::parse_number<std::uint64_t>(without_blanks(text));
  if (!number || *number < least || *number > greatest) return std::nullopt;
  return number;
}

std::optional<Problem> read_row_limit(std::string_view value, std::size_t greatest, std::size_t& out,
                                      std::size_t least) {
  const auto limit = whole_number(value, least, greatest);
  if (!limit)
    return query_problem("limit", "limit must be a whole number from " + std::to_string(least) + " to " +
                                      std::to_string(greatest) + ".");
  out = *limit;
  return std::nullopt;
}

std::optional<Problem> read_choices(const std::string& name, std::string_view value,
                                    std::span<const std::string_view> keywords, Choices& out) {
  for (const std::string_view word : split_at_commas(value)) {
    std::size_t choice = 0;
    while (choice < keywords.size() && !model::equal_ignoring_case(keywords[choice], without_blanks(word))) ++choice;
    if (choice == keywords.size()) {
      std::string detail = name + " must be one of ";
      for (const std::string_view keyword : keywords) detail.append(keyword).append(", ");
      return query_problem(name, detail + "or several with commas. To get all, leave it out.");
    }
    out.add(choice);
  }
  return std::nullopt;
}

std::optional<Problem> read_either(const std::string& name, std::string_view value, std::string_view first,
                                   std::string_view second, bool& out) {
  out = model::equal_ignoring_case(without_blanks(value), second);
  if (out || model::equal_ignoring_case(without_blanks(value), first)) return std::nullopt;
  return query_problem(name, name + " must be " + std::string(first) + " or " + std::string(second) + ".");
}

std::optional<Problem> read_network(std::string_view value, model::IpNetwork& out) {
  const auto network = model::parse_ip_network(without_blanks(value));
  if (!network)
    return query_problem("address",
                         "address must be an IP address, or a network such as 10.0.0.0/24. For a name, use host.");
  out = *network;
  return std::nullopt;
}

}  // namespace muster::api::v1
