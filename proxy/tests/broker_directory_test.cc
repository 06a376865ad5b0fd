#include "proxy/broker_directory.h"

#include <gtest/gtest.h>

#include <set>

namespace barnabas::proxy {
namespace {

class BrokerDirectoryTest : public ::testing::Test {
 protected:
  BrokerDirectory make() {
    return BrokerDirectory(
        settings, clock,
        [this](std::uint16_t port) {
          if (busy.contains(port)) return std::string("Address already in use");
          opened.push_back(port);
          return std::string();
        },
        [this] { ++changes; });
  }

  ClusterSettings settings{.bootstrap_servers = {{"kafka-1", 9092}, {"kafka-2", 9092}},
                           .listen = {"", 19092},
                           .broker_ports = {19092, 19095, false},
                           .advertised_host = "localhost"};
  std::set<std::uint16_t> busy;
  std::vector<std::uint16_t> opened;
  ManualClock clock;
  int changes = 0;
};

TEST_F(BrokerDirectoryTest, TheFirstBrokerSharesTheBootstrapPort) {
  BrokerDirectory brokers = make();
  EXPECT_EQ(brokers.advertise(1, {"kafka-1", 9092}), (Address{"localhost", 19092}));
  EXPECT_EQ(brokers.advertise(2, {"kafka-2", 9092}), (Address{"localhost", 19093}));
  EXPECT_EQ(opened, std::vector<std::uint16_t>{19093});
}

TEST_F(BrokerDirectoryTest, ABrokerKeepsItsPortWhenItMoves) {
  BrokerDirectory brokers = make();
  brokers.advertise(1, {"kafka-1", 9092});
  brokers.advertise(2, {"kafka-2", 9092});
  EXPECT_EQ(brokers.advertise(2, {"kafka-new", 9092}), (Address{"localhost", 19093}));
  EXPECT_EQ(brokers.upstream_of(2), (Address{"kafka-new", 9092}));
  EXPECT_EQ(changes, 3);
  brokers.advertise(2, {"kafka-new", 9092});
  EXPECT_EQ(changes, 3);
}

TEST_F(BrokerDirectoryTest, SkipsPortsInUseAndEndsWithTheRange) {
  busy = {19093};
  BrokerDirectory brokers = make();
  EXPECT_EQ(brokers.advertise(1, {"a", 1})->port, 19092);
  EXPECT_EQ(brokers.advertise(2, {"b", 1})->port, 19094);
  EXPECT_EQ(brokers.advertise(3, {"c", 1})->port, 19095);
  EXPECT_EQ(brokers.advertise(4, {"d", 1}), std::nullopt);
}

TEST_F(BrokerDirectoryTest, PortsAndHostsCanFollowFromTheId) {
  settings.broker_ports = {20000, UINT16_MAX, true};
  settings.advertised_host = "kafka-{id}.example.com";
  settings.advertised_port_offset = 10'000;
  BrokerDirectory brokers = make();
  EXPECT_EQ(brokers.advertise(101, {"a", 1}), (Address{"kafka-101.example.com", 30101}));
  EXPECT_EQ(brokers.advertise(60'000, {"a", 1}), std::nullopt);
}

TEST_F(BrokerDirectoryTest, PortsSurviveARestart) {
  BrokerDirectory before = make();
  before.advertise(5, {"e", 1});
  before.advertise(3, {"c", 1});
  BrokerDirectory after = make();
  after.restore(before.remember());
  EXPECT_EQ(after.brokers(), before.brokers());
  EXPECT_EQ(after.advertise(1, {"a", 1})->port, 19094);
}

TEST_F(BrokerDirectoryTest, RestoredAddressesAreOnlyALastResortForTheSameCluster) {
  BrokerDirectory before = make();
  before.advertise(1, {"old", 1});
  const RememberedBrokers remembered = before.remember();
  BrokerDirectory same = make();
  same.restore(remembered);
  EXPECT_EQ(same.upstream_of(1), std::nullopt);
  EXPECT_EQ(same.bootstrap_addresses(),
            (std::vector<Address>{{"kafka-1", 9092}, {"kafka-2", 9092}, {"old", 1}}));
  settings.bootstrap_servers = {{"new", 1}};
  BrokerDirectory other = make();
  other.restore(remembered);
  EXPECT_EQ(other.broker_on(19092), 1);
  EXPECT_EQ(other.bootstrap_addresses(), settings.bootstrap_servers);
  BrokerDirectory later = make();
  later.restore(other.remember());
  EXPECT_EQ(later.bootstrap_addresses(), settings.bootstrap_servers);
}

TEST_F(BrokerDirectoryTest, PortsOutsideOfNewSettingsAreNotRestored) {
  settings.broker_ports = {20000, UINT16_MAX, true};
  BrokerDirectory brokers = make();
  brokers.restore({.brokers = {{1, {"a", 1}, 19093}, {2, {"b", 1}, 20002}}});
  EXPECT_EQ(opened, std::vector<std::uint16_t>{20002});
  EXPECT_EQ(brokers.advertise(1, {"a", 1})->port, 20001);
}

TEST_F(BrokerDirectoryTest, ANewBrokerTakesThePortOfTheOneThatLeftFirst) {
  BrokerDirectory brokers = make();
  for (const std::int32_t id : {1, 2, 3}) brokers.advertise(id, {"a", 1});
  brokers.list(std::vector{1, 2});
  clock.advance_ms(BrokerDirectory::kAbsenceMs);
  brokers.list(std::vector{1, 4});
  EXPECT_EQ(brokers.advertise(4, {"a", 1})->port, 19095) << "a free port goes first";
  EXPECT_EQ(brokers.advertise(5, {"a", 1})->port, 19094);
  EXPECT_EQ(brokers.advertise(6, {"a", 1}), std::nullopt) << "broker 2 has only just left";
  clock.advance_ms(BrokerDirectory::kAbsenceMs);
  EXPECT_EQ(brokers.advertise(6, {"a", 1})->port, 19093);
  EXPECT_EQ(brokers.advertise(7, {"a", 1}), std::nullopt) << "all others live";
  EXPECT_EQ(brokers.broker_on(19092), 1);
  EXPECT_EQ(brokers.broker_on(19093), 6);
  EXPECT_EQ(opened.size(), 3u);
}

TEST_F(BrokerDirectoryTest, TheRemainderOfTheIdGivesAllInstancesTheSamePorts) {
  settings.broker_ports = {20000, 20003, true};
  BrokerDirectory brokers = make();
  EXPECT_EQ(brokers.advertise(100'001, {"a", 1})->port, 20001);
  EXPECT_EQ(brokers.advertise(100'005, {"b", 1}), std::nullopt);
  brokers.list(std::vector{100'005});
  clock.advance_ms(BrokerDirectory::kAbsenceMs);
  EXPECT_EQ(brokers.advertise(100'005, {"b", 1})->port, 20001);
}

TEST_F(BrokerDirectoryTest, BootstrapTriesTheOwnerOfThePortThenTheServersInTurn) {
  BrokerDirectory brokers = make();
  const std::vector<Address> first = brokers.bootstrap_addresses();
  EXPECT_EQ(first, (std::vector<Address>{{"kafka-1", 9092}, {"kafka-2", 9092}}));
  EXPECT_EQ(brokers.bootstrap_addresses().front(), (Address{"kafka-2", 9092}));
  brokers.advertise(7, {"10.0.0.7", 9092});
  brokers.advertise(8, {"10.0.0.8", 9092});
  EXPECT_EQ(
      brokers.bootstrap_addresses(),
      (std::vector<Address>{{"10.0.0.7", 9092}, {"kafka-1", 9092}, {"kafka-2", 9092}, {"10.0.0.8", 9092}}));
}

}  // namespace
}  // namespace barnabas::proxy
