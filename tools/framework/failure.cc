#include "tools/framework/failure.h"

#include <cctype>
#include <utility>

#include "common/strings/text.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;

// Exceptions whose class name does not follow from the name of the error code.
std::string_view irregular_class(ErrorCode code) {
  switch (code) {
    case ErrorCode::kUnknownServerError:
      return "UnknownServerException";
    case ErrorCode::kRequestTimedOut:
      return "TimeoutException";
    case ErrorCode::kMessageTooLarge:
      return "RecordTooLargeException";
    case ErrorCode::kOffsetMetadataTooLarge:
      return "OffsetMetadataTooLarge";
    case ErrorCode::kTopicAuthorizationFailed:
      return "TopicAuthorizationException";
    case ErrorCode::kGroupAuthorizationFailed:
      return "GroupAuthorizationException";
    case ErrorCode::kClusterAuthorizationFailed:
      return "ClusterAuthorizationException";
    case ErrorCode::kTransactionalIdAuthorizationFailed:
      return "TransactionalIdAuthorizationException";
    case ErrorCode::kTopicAlreadyExists:
      return "TopicExistsException";
    case ErrorCode::kInvalidConfig:
      return "InvalidConfigurationException";
    case ErrorCode::kInvalidProducerIdMapping:
      return "InvalidPidMappingException";
    case ErrorCode::kKafkaStorageError:
      return "KafkaStorageException";
    case ErrorCode::kNonEmptyGroup:
      return "GroupNotEmptyException";
    case ErrorCode::kCorruptMessage:
      return "CorruptRecordException";
    case ErrorCode::kStaleControllerEpoch:
      return "ControllerMovedException";
    case ErrorCode::kRecordListTooLarge:
      return "RecordBatchTooLargeException";
    case ErrorCode::kOutOfOrderSequenceNumber:
      return "OutOfOrderSequenceException";
    case ErrorCode::kDuplicateSequenceNumber:
      return "DuplicateSequenceException";
    case ErrorCode::kInvalidTransactionTimeout:
      return "InvalidTxnTimeoutException";
    case ErrorCode::kSaslAuthenticationFailed:
      return "SaslAuthenticationException";
    case ErrorCode::kDelegationTokenAuthDisabled:
      return "DelegationTokenDisabledException";
    case ErrorCode::kDelegationTokenRequestNotAllowed:
      return "UnsupportedByAuthenticationException";
    case ErrorCode::kDelegationTokenAuthorizationFailed:
      return "DelegationTokenAuthorizationException";
    case ErrorCode::kPrincipalDeserializationFailure:
      return "PrincipalDeserializationException";
    case ErrorCode::kFetchSessionTopicIdError:
      return "FetchSessionTopicIdException";
    case ErrorCode::kInvalidRegularExpression:
      return "InvalidRegularExpression";
    default:
      return {};
  }
}

std::string class_of(ErrorCode code) {
  std::string name(irregular_class(code));
  if (name.empty()) {
    bool first = true;
    for (const char letter : protocol::error_name(code)) {
      if (letter != '_')
        name += first ? letter : static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
      first = letter == '_';
    }
    if (!name.ends_with("Exception")) name += "Exception";
  }
  return "org.apache.kafka.common.errors." + name;
}

}  // namespace

Failure::Failure(std::string type, std::string message, ErrorCode code)
    : type_(std::move(type)), message_(std::move(message)), code_(code) {}

Failure::Failure(ErrorCode code, std::optional<std::string> message)
    : type_(class_of(code)),
      message_(message ? std::move(*message) : std::string(protocol::error_message(code))),
      code_(code) {}

std::string Failure::to_string() const {
  return concat(type_, ": ", message_);
}

std::string Failure::wrapped_message() const {
  return code_ == ErrorCode::kNone ? message_ : to_string();
}

Failure Failure::wrapped() const {
  if (code_ == ErrorCode::kNone) return *this;
  return {std::string(kRuntimeException), concat("java.util.concurrent.ExecutionException: ", to_string())};
}

int report_uncaught(const Failure& failure) {
  print_error_line("Exception in thread \"main\" ", failure.to_string());
  return 1;
}

void throw_if_error(std::int16_t code, std::optional<std::string> message) {
  const ErrorCode error = protocol::error_from_wire(code);
  if (error != ErrorCode::kNone) throw Failure(error, std::move(message));
}

}  // namespace barnabas::tools
