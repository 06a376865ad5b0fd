#include "apps/stop_signals.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <thread>

namespace barnabas::apps {
namespace {

constexpr int kStoppedCleanly = 7;

void stop_cleanly_on(int number) {
  StopSignals signals;
  signals.started();
  ::kill(::getpid(), number);
  signals.wait();
  std::_Exit(kStoppedCleanly);
}

TEST(StopSignalsDeathTest, FirstSignalStopsCleanly) {
  for (const int number : {SIGTERM, SIGINT, SIGHUP})
    EXPECT_EXIT(stop_cleanly_on(number), testing::ExitedWithCode(kStoppedCleanly), "") << number;
}

TEST(StopSignalsDeathTest, SignalDuringStartEndsTheProcess) {
  const auto start = [] {
    const StopSignals signals;
    ::kill(::getpid(), SIGTERM);
    ::sleep(60);
  };
  EXPECT_EXIT(start(), testing::ExitedWithCode(EXIT_FAILURE), "");
}

TEST(StopSignalsDeathTest, SignalDuringAStartThatStoresNothingIsNoFailure) {
  const auto start = [] {
    const StopSignals signals(StopSignals::Start::kStoresNothing);
    ::kill(::getpid(), SIGTERM);
    ::sleep(60);
    std::_Exit(EXIT_FAILURE);
  };
  EXPECT_EXIT(start(), testing::ExitedWithCode(EXIT_SUCCESS), "");
}

TEST(StopSignalsDeathTest, SignalJustBeforeTheEndOfTheStartStopsCleanly) {
  const auto start = [] {
    StopSignals signals;
    ::kill(::getpid(), SIGTERM);
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    signals.started();
    signals.wait();
    std::_Exit(kStoppedCleanly);
  };
  EXPECT_EXIT(start(), testing::ExitedWithCode(kStoppedCleanly), "");
}

TEST(StopSignalsDeathTest, SecondSignalEndsTheProcessImmediately) {
  const auto hang = [] {
    StopSignals signals;
    signals.started();
    ::kill(::getpid(), SIGTERM);
    signals.wait();
    std::this_thread::sleep_for(std::chrono::milliseconds(1100));  // signals within a second count as one
    ::kill(::getpid(), SIGTERM);
    ::sleep(60);
  };
  EXPECT_EXIT(hang(), testing::ExitedWithCode(EXIT_FAILURE), "");
}

TEST(StopSignalsDeathTest, SignalsInQuickSuccessionCountAsOne) {
  const auto stop = [] {
    StopSignals signals;
    signals.started();
    ::kill(::getpid(), SIGTERM);
    signals.wait();
    ::kill(::getpid(), SIGINT);
    std::this_thread::sleep_for(std::chrono::milliseconds(100));  // stands for the clean stop
    std::_Exit(kStoppedCleanly);
  };
  EXPECT_EXIT(stop(), testing::ExitedWithCode(kStoppedCleanly), "");
}

TEST(StopSignalsDeathTest, HangupDuringStartIsHandledAfterIt) {
  const auto start = [] {
    StopSignals signals(StopSignals::Start::kChangesFiles, [] { std::_Exit(kStoppedCleanly); });
    ::kill(::getpid(), SIGHUP);
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    signals.started();
    ::sleep(10);
  };
  EXPECT_EXIT(start(), testing::ExitedWithCode(kStoppedCleanly), "");
}

TEST(StopSignalsDeathTest, HangupCanHaveAnotherMeaning) {
  const auto reload_twice = [] {
    std::atomic<int> calls = 0;
    StopSignals signals(StopSignals::Start::kChangesFiles, [&calls] { ++calls; });
    signals.started();
    for (int expected = 1; expected <= 2; ++expected) {
      ::kill(::getpid(), SIGHUP);
      while (calls < expected) std::this_thread::yield();
    }
    ::kill(::getpid(), SIGTERM);
    signals.wait();
    std::_Exit(kStoppedCleanly);
  };
  EXPECT_EXIT(reload_twice(), testing::ExitedWithCode(kStoppedCleanly), "");
}

TEST(StopSignalsDeathTest, IgnoredHangupStaysIgnored) {
  const auto look = [] {
    ::signal(SIGHUP, SIG_IGN);
    const StopSignals signals;
    sigset_t taken;
    pthread_sigmask(SIG_BLOCK, nullptr, &taken);
    std::_Exit(sigismember(&taken, SIGHUP) == 0 && sigismember(&taken, SIGTERM) == 1 ? kStoppedCleanly : 1);
  };
  EXPECT_EXIT(look(), testing::ExitedWithCode(kStoppedCleanly), "");
}

}  // namespace
}  // namespace barnabas::apps
