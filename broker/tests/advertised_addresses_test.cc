#include "broker/advertised_addresses.h"

#include <gtest/gtest.h>

namespace barnabas::broker {
namespace {

TEST(AdvertisedAddresses, AdaptiveBrokerNamesTheAddressThatTheClientUsed) {
  dispatch::ClientConnection client;
  client.local_address = "172.18.0.2";
  client.local_port = 29092;
  const controller::Endpoint registered{"PLAINTEXT", "kafka", 9092, 0};
  EXPECT_EQ(AdvertisedAddresses(1, {}, true).of(1, registered, client), (Address{"172.18.0.2", 29092}));
  EXPECT_EQ(AdvertisedAddresses(1, {}, true).of(2, registered, client), (Address{"kafka", 9092}));
  EXPECT_EQ(AdvertisedAddresses(1, {"PLAINTEXT"}).of(1, registered, client), (Address{"172.18.0.2", 9092}));
}

TEST(AdvertisedAddresses, ClientsBehindAForwardedPortGetLocalhost) {
  const AdvertisedAddresses addresses(1, {"PLAINTEXT"}, false, {"172.18.0.1"});
  const controller::Endpoint registered{"PLAINTEXT", "f00d", 9092, 0};
  dispatch::ClientConnection client;
  client.local_address = "172.18.0.2";
  client.peer_address = "172.18.0.1";
  EXPECT_EQ(addresses.of(1, registered, client), (Address{"localhost", 9092}));
  client.peer_address = "172.18.0.3";
  EXPECT_EQ(addresses.of(1, registered, client), (Address{"172.18.0.2", 9092}));
}

}  // namespace
}  // namespace barnabas::broker
