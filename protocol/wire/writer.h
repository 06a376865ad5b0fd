// Writes Kafka's primitive types into a growing buffer and inserts records without copying them. An error
// means that the caller passed an invalid message: if failed() is true, do not send the result of finish().
// Single-threaded.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/payload.h"
#include "common/uuid.h"

namespace barnabas::protocol {

class Writer {
 public:
  explicit Writer(std::size_t expected_size = 480);

  // Returns everything written, including records, in order. The writer is empty afterwards.
  Payload finish();
  // The same as one buffer. Asserts that no records were spliced.
  Buffer finish_buffer();
  // Bytes written so far, including spliced records.
  std::size_t size() const { return size_ + spliced_; }

  bool failed() const { return !error_.empty(); }
  const std::string& error() const { return error_; }
  // Reports that `version` cannot represent the value of `field`. Kafka throws UnsupportedVersionException.
  void unsupported(std::string_view field, std::int16_t version);
  void fail(std::string_view reason);

  void boolean(bool value) { integer(static_cast<std::int8_t>(value ? 1 : 0)); }
  void int8(std::int8_t value) { integer(value); }
  void int16(std::int16_t value) { integer(value); }
  void uint16(std::uint16_t value) { integer(value); }
  void int32(std::int32_t value) { integer(value); }
  void int64(std::int64_t value) { integer(value); }
  void float64(double value);
  void uuid(const Uuid& value) { raw(value.bytes); }
  void unsigned_varint(std::uint32_t value) {
    if (value >= 0x80) return varint_bits(value);
    *room(1) = static_cast<std::uint8_t>(value);
  }
  void varint(std::int32_t value);
  void varlong(std::int64_t value);
  void raw(ByteView bytes);

  void string(std::string_view text, bool compact);
  void nullable_string(const std::optional<std::string>& text, bool compact);
  void bytes(ByteView bytes, bool compact);
  void nullable_bytes(const std::optional<Buffer>& bytes, bool compact);
  // Writes the length and the records. Small pieces are copied, large ones spliced.
  void records(const std::optional<Payload>& records, bool compact);
  void array_size(std::size_t count, bool compact);
  void null_array(bool compact);

  // Write a tagged field between these two calls; end_tag() inserts its length.
  std::size_t begin_tag(std::uint32_t number);
  void end_tag(std::size_t mark);

 private:
  struct Splice {
    Splice(std::size_t position, const Payload& records) : at(position), payload(records) {}
    std::size_t at;  // position in the buffer
    Payload payload;
  };
  template <class T>
  void integer(T value) {
    store_be<T>(room(sizeof(T)), value);
  }
  // Reserves `count` bytes and counts them as written. Returns their address.
  std::uint8_t* room(std::size_t count) {
    if (capacity_ - size_ < count) [[unlikely]]
      grow(count);
    std::uint8_t* const at = buffer_.get() + size_;
    size_ += count;
    return at;
  }
  void grow(std::size_t count);
  void varint_bits(std::uint64_t bits);

  std::shared_ptr<std::uint8_t[]> buffer_;
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
  std::size_t spliced_ = 0;  // bytes in splices_
  std::vector<Splice> splices_;
  std::string error_;
};

}  // namespace barnabas::protocol
