#include "node/health/stop_guard.h"

#include <utility>

namespace barnabas::node {
namespace {

// Most stops end earlier, and a sick node gets this time to hand over its partitions.
constexpr std::chrono::seconds kBetweenLooksAtStop(2);

}  // namespace

StopGuard::StopGuard(TimedFileSystem& files, std::vector<std::string> directories,
                     std::function<void()> on_hang)
    : files_(files), directories_(std::move(directories)), on_hang_(std::move(on_hang)) {
  probes_.within(kBetweenLooksAtStop);
  checks_.within(kBetweenLooksAtStop);
}

StopGuard::~StopGuard() {
  probes_.stop();  // While this hangs, the checks must go on.
  checks_.stop();
}

void StopGuard::probe() {
  for (const std::string& directory : directories_) files_.probe(directory, /*syncs=*/true);
  probes_.within(kBetweenLooksAtStop);
}

void StopGuard::check() {
  if (files_.hangs()) return on_hang_();
  checks_.within(kBetweenLooksAtStop);
}

}  // namespace barnabas::node
