#include <bit>
#include <cmath>

#include "common/encoding/base64.h"
#include "common/encoding/text_encoding.h"
#include "common/strings/iso_time.h"
#include "common/strings/java_number.h"
#include "common/strings/text.h"
#include "serde/java_json.h"
#include "serde/schema.h"
#include "services/admin/scan/formats.h"

namespace barnabas::services::scan {
namespace {

// After the first error, reads return zeros and empty views.
class MessagePackReader {
 public:
  explicit MessagePackReader(ByteView bytes) : rest_(bytes) {}

  Result<std::string, std::string> read() {
    value(0);
    if (!rest_.empty()) fail("more bytes follow the value");
    if (!error_.empty()) return unexpected(concat("This is not MessagePack: ", error_, "."));
    return std::move(out_);
  }

 private:
  static constexpr int kMaxLevels = 60;

  void fail(std::string_view why) {
    if (error_.empty()) error_ = why;
    rest_ = {};
  }
  ByteView take(std::uint64_t count) {
    if (count > rest_.size()) fail("it ends within a value");
    const ByteView taken = rest_.first(error_.empty() ? count : 0);
    rest_ = rest_.subspan(taken.size());
    return taken;
  }
  static std::uint64_t number_in(ByteView bytes) {
    std::uint64_t number = 0;
    for (const std::uint8_t byte : bytes) number = number << 8 | byte;
    return number;
  }
  // Of 1, 2, 4 or 8 bytes for a `power` from 0 to 3.
  std::uint64_t number(int power) { return number_in(take(1u << power)); }

  void value(int level) {
    const int type = static_cast<int>(number(0));
    if (out_.size() > most_bytes_) return fail("its JSON is too long");
    if (type < 0x80 || type >= 0xe0) {
      out_ += concat(type < 0x80 ? type : type - 256);
    } else if (type < 0xa0) {
      items(type & 15, type < 0x90, level);
    } else if (type < 0xc0) {
      text(take(type & 31));
    } else if (type == 0xc1) {
      fail("no value begins with the byte c1");
    } else if (type <= 0xc3) {
      out_ += type == 0xc0 ? "null" : type == 0xc2 ? "false" : "true";
    } else if (type <= 0xc6) {
      out_ += concat('"', base64_encode(take(number(type - 0xc4)), Base64::kStandard), '"');
    } else if (type <= 0xc9) {
      extension(number(type - 0xc7));
    } else if (type == 0xca) {
      const auto real = std::bit_cast<float>(static_cast<std::uint32_t>(number(2)));
      fraction(java_float(real), std::isfinite(real));
    } else if (type == 0xcb) {
      const auto real = std::bit_cast<double>(number(3));
      fraction(java_double(real), std::isfinite(real));
    } else if (type <= 0xcf) {
      out_ += concat(number(type - 0xcc));
    } else if (type <= 0xd3) {
      const int unused_bits = 64 - (8 << (type - 0xd0));
      out_ += concat(static_cast<std::int64_t>(number(type - 0xd0) << unused_bits) >> unused_bits);
    } else if (type <= 0xd8) {
      extension(1u << (type - 0xd4));
    } else if (type <= 0xdb) {
      text(take(number(type - 0xd9)));
    } else {
      items(number(1 + type % 2), type >= 0xde, level);
    }
  }

  void fraction(const std::string& digits, bool is_finite) {
    out_ += is_finite ? digits : '"' + digits + '"';
  }

  void text(ByteView bytes) {
    if (!is_utf8(as_text(bytes))) return fail("a string is not UTF-8");
    serde::append_quoted(out_, as_text(bytes));
  }

  void items(std::uint64_t count, bool is_map, int level) {
    if (level == kMaxLevels) return fail("it has more than 60 levels");
    out_ += is_map ? '{' : '[';
    for (std::uint64_t at = 0; at < count && error_.empty(); ++at) {
      if (at > 0) out_ += ',';
      if (is_map) key(level + 1);
      value(level + 1);
    }
    out_ += is_map ? '}' : ']';
  }

  void key(int level) {
    const std::size_t start = out_.size();
    value(level);
    if (out_[start] == '{' || out_[start] == '[') return fail("a key is a map, an array or an extension");
    if (out_[start] != '"') out_.insert(start, 1, '"') += '"';
    out_ += ':';
  }

  void extension(std::uint64_t size) {
    constexpr std::int64_t kYear10000 = 253'402'300'800, kDay = 86'400;
    const int type = static_cast<std::int8_t>(number(0));
    const ByteView data = take(size);
    std::int64_t second = -1, nanos = 0;
    if (type == -1 && (data.size() == 4 || data.size() == 8)) {
      second = static_cast<std::int64_t>(number_in(data) & ((std::uint64_t{1} << 34) - 1));
      nanos = static_cast<std::int64_t>(number_in(data) >> 34);
    } else if (type == -1 && data.size() == 12) {
      nanos = load_be<std::uint32_t>(data.data());
      second = load_be<std::int64_t>(data.data() + 4);
    }
    if (second >= 0 && second < kYear10000 && nanos < 1'000'000'000)
      out_ += concat('"', iso_date(second / kDay), 'T', iso_clock(second % kDay, nanos, 9), "Z\"");
    else
      out_ += concat("{\"type\":", type, ",\"data\":\"", base64_encode(data, Base64::kStandard), "\"}");
  }

  const std::size_t most_bytes_ = serde::most_converted_bytes();
  ByteView rest_;
  std::string out_;
  std::string_view error_;
};

}  // namespace

Result<std::string, std::string> message_pack_json(ByteView bytes) {
  return MessagePackReader(bytes).read();
}

}  // namespace barnabas::services::scan
