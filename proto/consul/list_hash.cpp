#include "proto/consul/list_hash.hpp"

#include <xxhash.h>

#include <cstring>
#include <memory>
#include <new>

namespace muster::consul {
namespace {

/// Removes and returns what stands before the mark, or all if there is none. JSON has so many commas and quotes that
/// string_view::find() would stop every few bytes.
std::string_view take_until(std::string_view& text, std::string_view mark) {
  const auto* const found = static_cast<const char*>(memmem(text.data(), text.size(), mark.data(), mark.size()));
  const std::string_view out =
      text.substr(0, found == nullptr ? text.size() : static_cast<std::size_t>(found - text.data()));
  text.remove_prefix(out.size());
  return out;
}

/// No text in the skipped fields has a brace.
void skip_to_end_of_object(std::string_view& text) {
  for (int depth = 0; !text.empty(); text.remove_prefix(1)) {
    if (text.front() == '{') ++depth;
    if (text.front() == '}' && --depth < 0) return;
  }
}

}  // namespace

// No client can forge the marks: its texts have their quotes escaped, and the values of its keys have other types.
std::uint64_t hash_of_list(std::span<const std::string_view> pieces) {
  const std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> state(XXH3_createState(), XXH3_freeState);
  if (!state) throw std::bad_alloc();
  XXH3_64bits_reset(state.get());
  const auto add = [&](std::string_view text) { XXH3_64bits_update(state.get(), text.data(), text.size()); };
  for (std::string_view rest : pieces) {
    for (; !rest.empty(); skip_to_end_of_object(rest)) {
      std::string_view object = take_until(rest, R"(,"CreateIndex":1,)");
      add(take_until(object, R"("TaggedAddresses":{"lan":")"));
      std::string_view node_addresses = take_until(object, "}");
      add(take_until(node_addresses, R"(,"lan_ipv)"));
      add(object);
    }
  }
  return XXH3_64bits_digest(state.get());
}

}  // namespace muster::consul
