// Replays the fuzzer's initial inputs in every test run.
#include "common/testing/fuzz_corpus.h"

// clang-format off
#define LLVMFuzzerTestOneInput fuzz_http
#include "services/fuzz/http.cc"
#undef LLVMFuzzerTestOneInput
#define LLVMFuzzerTestOneInput fuzz_rest_proxy
#include "services/fuzz/rest_proxy.cc"
#undef LLVMFuzzerTestOneInput
#define LLVMFuzzerTestOneInput fuzz_scan
#include "services/fuzz/scan.cc"
#undef LLVMFuzzerTestOneInput
// clang-format on

namespace barnabas::services {
namespace {

TEST(FuzzCorpus, HttpHandlesEveryInputAndEveryPrefix) {
  EXPECT_GT(replay_corpus("services/fuzz/corpus/http", fuzz_http), 40u);
}

TEST(FuzzCorpus, RestProxyAnswersEveryInputAndEveryPrefix) {
  EXPECT_GT(replay_corpus("services/fuzz/corpus/rest_proxy", fuzz_rest_proxy), 40u);
}

TEST(FuzzCorpus, ScanHandlesEveryInputAndEveryPrefix) {
  EXPECT_GT(replay_corpus("services/fuzz/corpus/scan", fuzz_scan), 40u);
}

}  // namespace
}  // namespace barnabas::services
