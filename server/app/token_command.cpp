#include "server/app/token_command.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>

#include "config/printable.hpp"
#include "proto/model/duration.hpp"
#include "proto/model/text_file.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/app/events/notes.hpp"
#include "server/app/process/clock.hpp"
#include "server/app/settings/tokens_file.hpp"

namespace muster::app {
namespace {

ExitCode token_failure(const std::string& problem) {
  std::fprintf(stderr, "musterd: %s\n", config::printable(problem).c_str());
  return exit_refused;
}

ExitCode no_token(const std::string& problem) {
  return token_failure("no token was made: " + problem);
}

/// The first digits of its hash, or `cert:NAME`.
std::string id_of_token(const TokenLine& line) {
  constexpr std::size_t digits = 12;
  return line.proof.starts_with("cert:") ? line.proof : line.proof.substr(line.proof.find(':') + 1, digits);
}

/// Reads a date, a time, or a duration from now such as "90d".
std::optional<core::WallMs> expiry_of_argument(std::string_view text, core::WallMs now_ms) {
  constexpr model::TimeUnit units[] = {{"w", 604'800e3}, {"d", 86'400e3}, {"h", 3'600e3}, {"m", 60e3}, {"s", 1e3}};
  constexpr double longest_ms = 1e18;  // the sum must fit
  if (const auto ms = model::parse_duration(text, units))
    return now_ms + static_cast<core::WallMs>(std::min(*ms, longest_ms));
  return api::read_token_expiry(text);
}

/// Returns the limits, or what is wrong with their arguments.
std::variant<api::TokenLimits, std::string> limits_of(const NewToken& wanted) {
  api::TokenLimits out;
  if (!wanted.expires.empty()) {
    const core::WallMs now_ms = Clock::wall_ms();
    out.expires_ms = expiry_of_argument(wanted.expires, now_ms);
    if (!out.expires_ms || out.expires_ms > api::read_token_expiry("9999-12-31T23:59:59Z"))
      return "--expires must be a number with one of the units w, d, h, m (minutes) and s, such as 90d; or a date such "
             "as 2030-06-30; or a time such as 2030-06-30T12:00:00Z";
    if (out.has_expired(now_ms))
      return "--expires must lie in the future; a date means the beginning of that day in UTC";
  }
  for (const std::string& text : wanted.networks) {
    const auto network = model::parse_ip_network(model::without_blanks(text));
    if (!network) return "each --from must be an IP address or a network, such as 10.0.0.0/8";
    out.networks.push_back(*network);
  }
  if (out.networks.size() > api::TokenLimits::networks_max)
    return "--from may name at most " + std::to_string(api::TokenLimits::networks_max) + " networks";
  return out;
}

/// A new token replaces none, so an earlier one with wider roles would stay valid unnoticed.
void warn_of_other_tokens(const NewToken& made) {
  const auto read = read_token_lines(made.file);
  const auto* const lines = std::get_if<TokenLines>(&read);
  if (lines != nullptr &&
      std::ranges::count_if(*lines, [&](const TokenLine& line) { return line.identity.name == made.name; }) > 1)
    std::fprintf(stderr, "%s has other tokens too, which keep their roles until `musterd token revoke` ends them.\n",
                 made.name.c_str());
}

/// Leaves the lines to revoke. Returns why there are none, or an empty text.
std::string choose_revoked(const Revocation& wanted, TokenLines& lines) {
  std::erase_if(lines, [&](const TokenLine& line) { return line.identity.name != wanted.name; });
  if (lines.empty()) return wanted.file + " has none with the name " + wanted.name + "; see `musterd token list`";
  std::vector<std::string> ids;
  ids.reserve(lines.size());
  for (const TokenLine& line : lines) ids.push_back(id_of_token(line));
  std::erase_if(lines, [&](const TokenLine& line) { return !wanted.id.empty() && id_of_token(line) != wanted.id; });
  if (lines.empty()) return wanted.name + " has none with this --id, but has " + some_names(ids);
  if (lines.size() == 1 || wanted.all) return {};
  return wanted.name + " has several: " + some_names(ids) + ". Choose one with --id, or pass --all";
}

}  // namespace

ExitCode make_token(const NewToken& wanted) {
  if (!api::is_identity_name(wanted.name))
    return no_token("NAME must have 1 to 64 of the characters A-Z a-z 0-9 . _ -");
  const std::string token = api::new_token();
  std::string line = wanted.name + ' ' + api::token_hash(token);
  for (const std::string& role : wanted.roles) line += ' ' + role;
  const auto limits = limits_of(wanted);
  if (const auto* problem = std::get_if<std::string>(&limits)) return no_token(*problem);
  for (const std::string& limit : std::get<api::TokenLimits>(limits).texts()) line += ' ' + limit;
  const auto parsed = api::Tokens::parse(line);
  // A # or a line end would make the file say something else than the arguments.
  if (line.find_first_of("#\r\n") != std::string::npos || std::holds_alternative<std::string>(parsed))
    return no_token("each --role must be " + std::string(api::role_forms) + ". An example is 'register:shop-*'");
  line += "  # made " + v1::rfc3339(Clock::wall_ms()) + '\n';
  if (!wanted.file.empty()) {
    if (const std::string problem = append_token(wanted.file, line); !problem.empty()) return no_token(problem);
    std::fprintf(stderr, "Added %s to %s. Every node needs this file. The token is shown only once.\n",
                 wanted.name.c_str(), wanted.file.c_str());
    warn_of_other_tokens(wanted);
    std::puts(token.c_str());
  } else {
    std::fputs(
        "The first line is the token. It is shown only once. Add the second line to the tokens file of every node.\n",
        stderr);
    std::printf("%s\n%s", token.c_str(), line.c_str());
  }
  if (const auto expires_ms = std::get<api::TokenLimits>(limits).expires_ms)
    std::fprintf(stderr, "It expires at %s.\n", v1::rfc3339(*expires_ms).c_str());
  if (const std::string& doubt = std::get<api::Tokens>(parsed).doubt(); !doubt.empty())
    std::fprintf(stderr, "Warning: %s.\n", doubt.c_str());
  return std::fflush(stdout) == 0 ? exit_good : exit_failed;
}

ExitCode list_tokens(const std::string& file) {
  const auto read = read_token_lines(file);
  if (const auto* problem = std::get_if<std::string>(&read)) return token_failure(*problem);
  constexpr std::size_t columns = 4;
  std::vector<std::array<std::string, columns>> rows{{"NAME", "ID", "ROLES", "COMMENT"}};
  for (const TokenLine& line : std::get<TokenLines>(read)) {
    std::string roles;
    for (const auto& words : {line.identity.roles.texts(), line.identity.limits.texts()})
      for (const std::string& word : words) roles.append(roles.empty() ? "" : ",").append(word);
    const std::string mark = line.identity.limits.has_expired(Clock::wall_ms()) ? "(expired) " : "";
    rows.push_back({line.identity.name, id_of_token(line), roles, mark + line.comment});
  }
  std::array<std::size_t, columns> widths{};
  for (const auto& row : rows)
    for (std::size_t at = 0; at < columns; ++at) widths[at] = std::max(widths[at], row[at].size() + 2);
  for (const auto& row : rows) {
    std::string text;
    for (std::size_t at = 0; at < columns; ++at) text.append(row[at]).append(widths[at] - row[at].size(), ' ');
    std::puts(config::printable(text.erase(text.find_last_not_of(' ') + 1)).c_str());
  }
  return std::fflush(stdout) == 0 ? exit_good : exit_failed;
}

ExitCode revoke_tokens(const Revocation& wanted) {
  if (!api::is_identity_name(wanted.name))  // it may be a token, which must not be repeated
    return token_failure("cannot revoke the token: NAME must be one that `musterd token list` shows");
  TokenLines revoked;
  std::size_t before = 0;
  const std::string problem = revoke_token_lines(wanted.file, [&](TokenLines& lines) {
    before = lines.size();
    std::string refusal = choose_revoked(wanted, lines);
    revoked = lines;
    return refusal;
  });
  if (!problem.empty()) return token_failure("cannot revoke the token: " + problem);
  for (const TokenLine& line : revoked)
    std::puts(config::printable("Revoked " + wanted.name + " " + id_of_token(line) + ".").c_str());
  std::fflush(stdout);
  std::fprintf(stderr, "%sEvery node needs this file.\n",
               revoked.size() == before ? "No token is left; `musterd token new` makes one. " : "");
  return exit_good;
}

}  // namespace muster::app
