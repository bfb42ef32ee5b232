#include <algorithm>
#include <utility>

#include "proto/consul/filter/filter.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/number.hpp"
#include "proto/model/utf8.hpp"

// Reads a filter by recursive descent. `not` binds more tightly than `and`, and that more tightly than `or`.
namespace muster::consul {
namespace {

bool is_word_letter(char c) {
  return model::lower(c) != model::upper(c) || (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '/';
}

std::string cited(std::string_view text) {
  constexpr std::size_t bytes_max = 60;
  return std::string("`").append(model::utf8_prefix(text, bytes_max)).append("`");
}

/// A selector or a value; only the operator tells which.
struct Operand {
  std::string text;           ///< its parts, with dots between them
  std::size_t last_part = 0;  ///< where that begins
  bool is_quoted = false;
};

/// Each function returns false after an error.
class FilterParser {
 public:
  FilterParser(std::string_view text, ItemForm form) : rest_(text), form_(form) {}

  std::variant<Filter, std::string> run() {
    Filter out;
    if (is_at_end() || (series(Filter::Kind::any_of, 0, out) && (is_at_end() || expected("`and` or `or`")))) return out;
    return error_;
  }

 private:
  bool fail(std::string why) {
    error_ = std::move(why);
    return false;
  }
  bool expected(const std::string& what) {
    return fail("expected " + what + " at " + (is_at_end() ? "the end" : cited(rest_)));
  }
  /// Skips white space.
  bool is_at_end() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
    return rest_.empty();
  }
  bool take(std::string_view token) {
    if (is_at_end() || !rest_.starts_with(token)) return false;
    if (is_word_letter(token.back()) && rest_.size() > token.size() && is_word_letter(rest_[token.size()]))
      return false;
    rest_.remove_prefix(token.size());
    return true;
  }
  bool is_at_quote() { return !is_at_end() && (rest_.front() == '"' || rest_.front() == '`'); }

  bool series(Filter::Kind kind, std::size_t depth, Filter& out);
  bool single(std::size_t depth, Filter& out);
  bool comparison(Filter& out);
  bool choose_field(const Operand& selector, Filter& out);
  bool operand(Operand& out);
  bool append_word(std::string& out);
  bool append_quoted(std::string& out);

  std::string_view rest_;
  const ItemForm form_;
  std::size_t comparisons_ = 0;
  std::string error_;
};

bool FilterParser::series(Filter::Kind kind, std::size_t depth, Filter& out) {
  const bool is_or = kind == Filter::Kind::any_of;
  std::vector<Filter> parts;
  do {
    Filter& part = parts.emplace_back();
    if (!(is_or ? series(Filter::Kind::all_of, depth, part) : single(depth, part))) return false;
  } while (take(is_or ? "or" : "and"));
  if (parts.size() == 1)
    out = std::move(parts.front());
  else
    out = {kind, std::move(parts)};
  return true;
}

bool FilterParser::single(std::size_t depth, Filter& out) {
  if (depth > Filter::depth_max) return fail("it may be nested at most " + std::to_string(Filter::depth_max) + " deep");
  if (take("(")) return series(Filter::Kind::any_of, depth + 1, out) && (take(")") || expected("`)`"));
  if (!take("not")) return comparison(out);
  out.kind = Filter::Kind::none_of;
  return single(depth + 1, out.parts.emplace_back());
}

bool FilterParser::comparison(Filter& out) {
  if (++comparisons_ > Filter::comparisons_max)
    return fail("it may have at most " + std::to_string(Filter::comparisons_max) + " comparisons");
  Operand left, right;
  if (!operand(left)) return false;
  if (take("is")) {
    out.kind = Filter::Kind::is_empty;
    out.is_negated = take("not");
    return (take("empty") || expected("`empty`")) && choose_field(left, out);
  }
  bool value_is_left = false;
  out.is_negated = take("!=");
  if (out.is_negated || take("==")) {
    out.kind = Filter::Kind::equals;
  } else {
    out.kind = Filter::Kind::contains;
    out.is_negated = take("not");
    value_is_left = take("in");
    if (!value_is_left && !take("contains")) {
      if (take("matches")) return fail("muster does not support `matches`; use `==` or `contains`");
      if (left.text == "any" || left.text == "all") return fail("muster does not support " + cited(left.text));
      return expected("`==`, `!=`, `in`, `contains` or `is empty`");
    }
  }
  if (!operand(right)) return false;
  out.value = (value_is_left ? left : right).text;
  return choose_field(value_is_left ? right : left, out);
}

bool FilterParser::choose_field(const Operand& selector, Filter& out) {
  const std::string_view name = selector.text;
  if (selector.is_quoted) return fail("expected a selector in place of the text " + cited(name));
  out.field = find_field(form_, name);
  if (out.field == nullptr && selector.last_part > 0) {
    out.field = find_field(form_, name.substr(0, selector.last_part - 1));
    out.key = name.substr(selector.last_part);
  }
  if (out.field == nullptr || (out.key && out.field->type != Field::Type::meta))
    return fail("muster does not support the selector " + cited(name) + " here, only " + field_names(form_));
  const bool is_equality = out.kind == Filter::Kind::equals;
  if (out.key || out.field->type == Field::Type::text) return true;
  if (out.field->type != Field::Type::number)
    return !is_equality || fail(cited(name) + " needs `in`, `contains` or `is empty`");
  const auto number = model::parse_number<std::int64_t>(out.value);
  if (!is_equality || !number) return fail(cited(name) + " needs `==` or `!=`, and a number");
  out.value = std::to_string(*number);
  return true;
}

bool FilterParser::operand(Operand& out) {
  out.is_quoted = is_at_quote();
  if (out.is_quoted) return append_quoted(out.text);
  if (!append_word(out.text)) return false;
  while (rest_.starts_with('.') || rest_.starts_with('[')) {
    out.last_part = (out.text += '.').size();
    const bool is_read =
        take(".") ? append_word(out.text) : take("[") && append_quoted(out.text) && (take("]") || expected("`]`"));
    if (!is_read) return false;
  }
  return true;
}

bool FilterParser::append_word(std::string& out) {
  const std::string_view word(rest_.begin(), std::ranges::find_if_not(rest_, is_word_letter));
  rest_.remove_prefix(word.size());
  out.append(word);
  return !word.empty() || expected("a selector or a value");
}

bool FilterParser::append_quoted(std::string& out) {
  constexpr std::string_view escapes = "\\\"nrt", meanings = "\\\"\n\r\t";
  if (!is_at_quote()) return expected("a text in quotes");
  const char quote = rest_.front();
  for (std::size_t at = 1; at < rest_.size(); ++at) {
    char letter = rest_[at];
    if (letter == quote) {
      rest_.remove_prefix(at + 1);
      return true;
    }
    if (letter == '\\' && quote == '"' && at + 1 < rest_.size()) {
      const std::size_t which = escapes.find(rest_[++at]);
      if (which == std::string_view::npos)
        return fail("muster does not support the escape " + cited(rest_.substr(at - 1, 2)));
      letter = meanings[which];
    }
    out += letter;
  }
  return fail("the text " + cited(rest_) + " has no closing quote");
}

}  // namespace

std::variant<Filter, std::string> parse_filter(std::string_view text, ItemForm form) {
  if (text.size() > Filter::bytes_max) return "it may have at most " + std::to_string(Filter::bytes_max) + " bytes";
  return FilterParser(text, form).run();
}

}  // namespace muster::consul
