#include "server/core/encoding/fields.hpp"

#include <algorithm>
#include <array>
#include <concepts>
#include <utility>

#include "server/core/encoding/extensions.hpp"

namespace muster::core {
namespace {

/// How the value of a field is stored.
template <class Value>
struct FieldText;

template <>
struct FieldText<std::monostate> {
  static std::optional<std::string> write(std::monostate /*value*/) { return {}; }
  static std::optional<std::monostate> read(std::string_view /*text*/) { return {}; }
};

template <>
struct FieldText<std::string_view> {
  static std::string write(std::string_view text) { return std::string(text); }
  static std::string_view read(std::string_view text) { return text; }
};

template <>
struct FieldText<std::uint64_t> {
  static std::string write(std::uint64_t number) { return std::to_string(number); }
  static auto read(std::string_view text) { return take_decimal(text); }
};

template <>
struct FieldText<WallMs> {
  static std::string write(WallMs time_ms) { return std::to_string(std::max<WallMs>(time_ms, 0)); }
  static auto read(std::string_view text) { return take_time(text); }
};

template <class TwoTimes>
requires std::same_as<TwoTimes, Failure> || std::same_as<TwoTimes, SharedTimes>
struct FieldText<TwoTimes> {
  static std::string write(const TwoTimes& times) {
    const auto [first, second] = times;
    return FieldText<WallMs>::write(first) + ',' + FieldText<WallMs>::write(second);
  }
  static std::optional<TwoTimes> read(std::string_view text) {
    const auto first = take_time(text), second = take_time(text);
    return first && second ? std::optional(TwoTimes{*first, *second}) : std::nullopt;
  }
};

template <>
struct FieldText<Version> {
  static std::string write(const Version& of) {
    return std::to_string(of.clock) + ' ' + std::to_string(of.origin.node) + ' ' + std::to_string(of.origin.boot);
  }
  static Version read(std::string_view text) {
    return {take_decimal(text).value_or(0), {take_decimal(text).value_or(0), take_decimal(text).value_or(0)}};
  }
};

template <>
struct FieldText<Status> {
  static std::string write(Status status) { return std::string(to_string(status)); }
  static auto read(std::string_view text) { return model::parse_status(text); }
};

template <>
struct FieldText<Heir> {
  static std::string write(const Heir& heir) { return std::to_string(heir.after_clock) + ' ' + heir.enabling_key; }
  static Heir read(std::string_view text) { return {take_decimal(text).value_or(0), std::string(text)}; }
};

/// Every node knows the other obstacles by itself, so they are stored as no value.
template <>
struct FieldText<ProbeObstacle> {
  using Name = std::pair<ProbeObstacle, std::string_view>;
  static constexpr std::array<Name, 4> names{{{ProbeObstacle::other_address, "address"},
                                              {ProbeObstacle::loopback, "loopback"},
                                              {ProbeObstacle::closed_port, "port"},
                                              {ProbeObstacle::closed_to_peer, "witness"}}};

  static std::optional<std::string> write(ProbeObstacle obstacle) {
    const auto* const found = std::ranges::find(names, obstacle, &Name::first);
    return found == names.end() ? std::nullopt : std::optional<std::string>(found->second);
  }
  static std::optional<ProbeObstacle> read(std::string_view text) {
    const auto* const found = std::ranges::find(names, text, &Name::second);
    return found == names.end() ? std::nullopt : std::optional(found->first);
  }
};

}  // namespace

template <class Value>
auto Field<Value>::read(const Record& record) const -> Write {
  const MetadataOverride* stored = find_extension(record, name_);
  if (stored == nullptr) return {};
  return stored->value ? Write{stored->version, FieldText<Value>::read(*stored->value)} : Write{stored->version};
}

template <class Value>
void Field<Value>::set(Record& record, const Version& version, const std::optional<Value>& value) const {
  set_extension(record, name_, {version, value ? FieldText<Value>::write(*value) : std::optional<std::string>()});
}

template class Field<>;
template class Field<std::string_view>;
template class Field<std::uint64_t>;
template class Field<WallMs>;
template class Field<Failure>;
template class Field<SharedTimes>;
template class Field<Version>;
template class Field<Status>;
template class Field<Heir>;
template class Field<ProbeObstacle>;

}  // namespace muster::core
