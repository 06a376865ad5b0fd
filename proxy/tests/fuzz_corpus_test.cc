// Runs the committed inputs of this folder's fuzzers as ordinary tests.
#include "common/testing/fuzz_corpus.h"

// clang-format off
#define LLVMFuzzerTestOneInput fuzz_relay
#include "proxy/fuzz/relay.cc"
#undef LLVMFuzzerTestOneInput
#define LLVMFuzzerTestOneInput fuzz_proxy_settings
#include "proxy/fuzz/proxy_settings.cc"
#undef LLVMFuzzerTestOneInput
#define LLVMFuzzerTestOneInput fuzz_proxy_login
#include "proxy/fuzz/proxy_login.cc"
#undef LLVMFuzzerTestOneInput
#define LLVMFuzzerTestOneInput fuzz_envelope
#include "proxy/fuzz/envelope.cc"
#undef LLVMFuzzerTestOneInput
#define LLVMFuzzerTestOneInput fuzz_client_hello
#include "proxy/fuzz/client_hello.cc"
#undef LLVMFuzzerTestOneInput
// clang-format on

namespace barnabas::proxy {
namespace {

TEST(FuzzCorpus, ClientHelloFuzzerAcceptsAllInputsAndTheirPrefixes) {
  EXPECT_GT(replay_corpus("proxy/fuzz/corpus/client_hello", fuzz_client_hello), 40u);
}

TEST(FuzzCorpus, EnvelopeFuzzerAcceptsAllInputsAndTheirPrefixes) {
  EXPECT_GT(replay_corpus("proxy/fuzz/corpus/envelope", fuzz_envelope), 40u);
}

TEST(FuzzCorpus, RelayFuzzerAcceptsAllInputsAndTheirPrefixes) {
  EXPECT_GT(replay_corpus("proxy/fuzz/corpus/relay", fuzz_relay), 40u);
}

TEST(FuzzCorpus, NothingPassesALoginFuzzerWithoutAnUpstream) {
  EXPECT_GT(replay_corpus("proxy/fuzz/corpus/proxy_login", fuzz_proxy_login), 40u);
}

TEST(FuzzCorpus, ProxySettingsFuzzerAcceptsAllInputsAndTheirPrefixes) {
  EXPECT_GT(replay_corpus("proxy/fuzz/corpus/proxy_settings", fuzz_proxy_settings), 40u);
}

}  // namespace
}  // namespace barnabas::proxy
