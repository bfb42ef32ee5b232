#pragma once

#include <string>
#include <utility>
#include <variant>

#if _GLIBCXX_RELEASE < 16
#error "muster's C++ client needs GCC 16 or later. With an older compiler, use the C library: muster/muster.h."
#endif

namespace muster {

/// What kind of error it is. The message of the error says what to do next.
enum class ErrorKind {
  invalid,      ///< A setting or an argument is wrong.
  limit,        ///< A limit of the client is reached. The message names it.
  closed,       ///< The client is closed, or it was created before a fork.
  unavailable,  ///< No node responded. The client continues with the lists that it has.
  no_endpoint,  ///< The service has no endpoint that can be called.
  refused,      ///< A node refused the request as wrong. Repeating it does not help.
};

struct Error {
  Error(ErrorKind error_kind, std::string text) : kind(error_kind), message(std::move(text)) {}

  ErrorKind kind;
  std::string message;

  // These have values only if the kind is `refused`.
  int status = 0;       ///< The status code of HTTP.
  std::string problem;  ///< The type of the problem, such as "invalid-field". Empty if the node named none.
  std::string field;    ///< The wrong field. Empty if the node named none.
  std::string role;     ///< The role that the token lacks. Empty if the node named none.
};

namespace detail {
/// Prints why the program is wrong, and aborts it.
[[noreturn]] void wrong_use(const char* why);
}  // namespace detail

/// A value or an error. Check which one it is before you use it: reading the wrong one aborts the program.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : content_(std::in_place_index<0>, std::move(value)) {}
  Result(Error error) : content_(std::in_place_index<1>, std::move(error)) {}

  explicit operator bool() const noexcept { return content_.index() == 0; }

  T& operator*() & { return value(); }
  const T& operator*() const& { return const_cast<Result&>(*this).value(); }
  T&& operator*() && { return std::move(value()); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &const_cast<Result&>(*this).value(); }

  const Error& error() const {
    if (*this) detail::wrong_use("error() of a result that has a value; check the result first");
    return *std::get_if<1>(&content_);
  }

 private:
  T& value() {
    if (!*this) detail::wrong_use(error().message.c_str());
    return *std::get_if<0>(&content_);
  }

  std::variant<T, Error> content_;
};

/// Success or an error.
template <>
class [[nodiscard]] Result<void> {
 public:
  Result() : content_(std::monostate()) {}
  Result(Error error) : content_(std::move(error)) {}

  explicit operator bool() const noexcept { return std::get_if<Error>(&content_) == nullptr; }

  const Error& error() const {
    if (*this) detail::wrong_use("error() of a result without an error; check the result first");
    return *std::get_if<Error>(&content_);
  }

 private:
  std::variant<std::monostate, Error> content_;
};

}  // namespace muster
