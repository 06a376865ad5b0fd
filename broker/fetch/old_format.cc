#include "broker/fetch/old_format.h"

#include <system_error>

#include "broker/error_mapping.h"
#include "records/legacy/down_conversion.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

Result<Buffer, ErrorCode> stored_bytes(const Payload& records) {
  try {
    return records.to_buffer();
  } catch (const std::system_error&) {
    return unexpected(ErrorCode::kKafkaStorageError);
  }
}

}  // namespace

Result<storage::ReadResult, ErrorCode> to_old_format(const storage::Log& log, storage::ReadResult&& read,
                                                     const OldFormatRead& how) {
  records::DownConversion conversion;
  conversion.magic = how.magic;
  conversion.first_offset = read.first_offset;
  storage::ReadResult result = std::move(read);
  while (!result.records.empty()) {
    const auto stored = stored_bytes(result.records);
    if (!stored) return unexpected(stored.error());
    auto converted = records::down_convert(*stored, conversion);
    if (!converted) return unexpected(error_code_of(converted.error()));
    if (!converted->empty()) {
      result.records = Payload::own(std::move(*converted));
      break;
    }
    auto next = log.read(result.next_offset, how.max_bytes, true, how.bound, storage::Waiting::kRefused);
    if (!next) return unexpected(error_code_of(next.error().code));
    result = std::move(*next);
  }
  return result;
}

}  // namespace barnabas::broker
