#include "common/strings/byte_amount.h"

namespace barnabas {
namespace {

TEST(ByteAmount, HasOneUnitAndALimit) {
  EXPECT_EQ(parse_byte_amount("0", 2048), 0);
  EXPECT_EQ(parse_byte_amount("2KiB", 2048), 2048);
  for (const char* text : {"", "KiB", "-1", "3KiB", "2049", "1KB", "0KiBMiB", "9223372036854775807GiB"})
    EXPECT_FALSE(parse_byte_amount(text, 2048)) << text;
}

TEST(ByteAmount, TextKeepsTwoDigits) {
  EXPECT_EQ(byte_amount_text(10'239), "10239 B");
  EXPECT_EQ(byte_amount_text(10'240), "10 KiB");
  EXPECT_EQ(byte_amount_text(std::int64_t{1} << 40), "1024 GiB");
}

}  // namespace
}  // namespace barnabas
