// Runs the fuzz corpus of this folder as a test.
#include "common/testing/fuzz_corpus.h"

// clang-format off
#define LLVMFuzzerTestOneInput fuzz_registry
#include "services/registry/fuzz/registry.cc"
#undef LLVMFuzzerTestOneInput
// clang-format on

namespace barnabas::registry {
namespace {

TEST(FuzzCorpus, RegistryAcceptsInputsAndTheirPrefixes) {
  EXPECT_GT(replay_corpus("services/registry/fuzz/corpus/registry", fuzz_registry), 100u);
}

}  // namespace
}  // namespace barnabas::registry
