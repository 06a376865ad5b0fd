#include "apps/local_run.h"

#include <optional>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "node/address_report.h"
#include "node/test_controls/test_controls.h"

namespace barnabas::apps {

bool wants_test_controls(const broker::ConfigTexts& texts) {
  const auto found = texts.find("barnabas.test.controls");
  return found != texts.end() && lower_case(trim(found->second)) == "true";
}

Result<void, std::string> run_until_signal(node::LocalCluster& cluster, StopSignals& signals,
                                           const std::function<void()>& on_ready) {
  std::optional<node::TestControls> controls;
  if (wants_test_controls(cluster.texts(1))) controls.emplace(cluster);
  const node::AddressReport report(cluster.texts(1));
  if (auto started = cluster.start(); !started) return started;
  signals.started();
  on_ready();
  std::vector<const node::Server*> servers;
  for (std::size_t place = 1; place <= cluster.size(); ++place) servers.push_back(&cluster.node(place));
  if (auto published = report.publish(servers); !published) return published;
  if (controls) controls->open();
  signals.wait();
  controls.reset();
  cluster.stop();
  return {};
}

}  // namespace barnabas::apps
