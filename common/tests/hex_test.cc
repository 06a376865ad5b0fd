#include "common/encoding/hex.h"

namespace barnabas {
namespace {

TEST(Hex, KeepsLeadingZeros) {
  EXPECT_EQ(to_hex(Buffer{0x00, 0x0f, 0xa0, 0xff}), "000fa0ff");
  EXPECT_EQ(to_hex(std::uint16_t{0xe4}), "00e4");
  EXPECT_EQ(to_hex(std::uint64_t{0x0123456789abcdef}), "0123456789abcdef");
}

TEST(Hex, GroupsTheDigitsOfAUuid) {
  EXPECT_EQ(with_uuid_dashes("0123456789abcdef0123456789abcdef"), "01234567-89ab-cdef-0123-456789abcdef");
}

}  // namespace
}  // namespace barnabas
