// The errors that end a tool.
#pragma once

#include <exception>
#include <optional>
#include <string>
#include <string_view>

#include "common/strings/text.h"
#include "protocol/error_code.h"

namespace barnabas::tools {

// An error with the text and the class name of Kafka's Java exception: scripts look for both.
class Failure : public std::exception {
 public:
  // `code` is set if the cluster is the reason.
  Failure(std::string type, std::string message, protocol::ErrorCode code = protocol::ErrorCode::kNone);
  // The exception of Kafka's client for an error code; without a message, with the client's own text.
  explicit Failure(protocol::ErrorCode code, std::optional<std::string> message = std::nullopt);

  const char* what() const noexcept override { return message_.c_str(); }
  const std::string& type() const { return type_; }
  const std::string& message() const { return message_; }
  // The error code of a response or of the client; kNone for errors that the tool has found itself.
  protocol::ErrorCode code() const { return code_; }
  // "org.apache.kafka.common.errors.TopicExistsException: Topic 'a' already exists."
  std::string to_string() const;
  // What a tool prints if it does not unwrap the exception in which Kafka's client reports errors of servers.
  std::string wrapped_message() const;
  // The error of a tool that wraps the client's exception once more, or that throws only its cause.
  Failure wrapped() const;
  Failure unwrapped() const { return code_ == protocol::ErrorCode::kNone ? *this : Failure(type_, message_); }

 private:
  std::string type_;
  std::string message_;
  protocol::ErrorCode code_ = protocol::ErrorCode::kNone;
};

inline constexpr std::string_view kIllegalArgument = "java.lang.IllegalArgumentException";
inline constexpr std::string_view kRuntimeException = "java.lang.RuntimeException";
// These two exceptions, with the concatenated parts as their message.
Failure illegal_argument(const auto&... parts) {
  return {std::string(kIllegalArgument), concat(parts...)};
}
Failure runtime_exception(const auto&... parts) {
  return {std::string(kRuntimeException), concat(parts...)};
}

// Ends the tool with this exit code. Everything has been printed.
struct Exit {
  int code = 0;
};

// Calls `function`; its errors become wrapped() and unwrapped().
template <class Function>
auto wrapping_errors(Function function) {
  try {
    return function();
  } catch (const Failure& failure) {
    throw failure.wrapped();
  }
}
template <class Function>
auto unwrapping_errors(Function function) {
  try {
    return function();
  } catch (const Failure& failure) {
    throw failure.unwrapped();
  }
}

// Prints the error as Java does for an exception that ends the program. Returns the exit code.
int report_uncaught(const Failure& failure);

// Throws the exception of an error code; does nothing for kNone.
void throw_if_error(std::int16_t code, std::optional<std::string> message = std::nullopt);

}  // namespace barnabas::tools
