// Runs the fuzz corpus of this folder as a test.
#include "common/testing/fuzz_corpus.h"

// clang-format off
#define LLVMFuzzerTestOneInput fuzz_schemas
#include "serde/fuzz/schemas.cc"
#undef LLVMFuzzerTestOneInput
// clang-format on

namespace barnabas::serde {
namespace {

TEST(FuzzCorpus, SchemasAcceptsInputsAndTheirPrefixes) {
  EXPECT_GT(replay_corpus("serde/fuzz/corpus/schemas", fuzz_schemas), 100u);
}

}  // namespace
}  // namespace barnabas::serde
