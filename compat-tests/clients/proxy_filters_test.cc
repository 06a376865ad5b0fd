// Tests the proxy's filters with librdkafka, as docs/proxy.md describes them.
#include <gmock/gmock.h>

#include <set>

#include "common/strings/text.h"
#include "compat-tests/clients/support.h"

namespace barnabas::compat {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class ProxyFilters : public ::testing::Test {
 protected:
  static void SetUpTestSuite() { broker_ = BrokerProcess::started().release(); }
  static void TearDownTestSuite() {
    EXPECT_EQ(broker_->stop(), 0);
    delete broker_;
  }

  // The names of all topics that a client sees.
  static std::set<std::string> topics(const BrokerProcess& through) {
    const Admin admin(through);
    const struct rd_kafka_metadata* metadata = nullptr;
    EXPECT_EQ(rd_kafka_metadata(admin.handle(), 1, nullptr, &metadata, 10'000), RD_KAFKA_RESP_ERR_NO_ERROR);
    std::set<std::string> names;
    for (int i = 0; i < metadata->topic_cnt; ++i) names.insert(metadata->topics[i].topic);
    rd_kafka_metadata_destroy(metadata);
    return names;
  }
  static void produce(const BrokerProcess& through, const std::string& topic, const std::string& value,
                      const Settings& settings = {}) {
    TestProducer producer(through, settings);
    producer.send(topic, 0, value);
    EXPECT_TRUE(producer.flush());
    EXPECT_EQ(producer.deliveries().failed(), 0);
  }
  static RdKafka::ErrorCode error_of_produce(const BrokerProcess& through, const std::string& topic,
                                             const Settings& settings = {}) {
    TestProducer producer(through, settings);
    producer.send(topic, 0, std::string(1000, 'x'));
    EXPECT_TRUE(producer.flush());
    return producer.deliveries().all().at(0).error;
  }

  static BrokerProcess* broker_;
};
BrokerProcess* ProxyFilters::broker_ = nullptr;

// Both use the same names of topics, groups and transactions, and see nothing of each other.
TEST_F(ProxyFilters, TenantsShareACluster) {
  const auto red = BrokerProcess::proxy(*broker_, {"--name-prefix", "red."});
  const auto blue = BrokerProcess::proxy(*broker_, {"--name-prefix", "blue."});
  for (const auto* tenant : {&red, &blue}) {
    ASSERT_EQ(Admin(**tenant).create_topic("orders", 2), RD_KAFKA_RESP_ERR_NO_ERROR);
    broker_->settle();
    EXPECT_EQ(topics(**tenant), std::set<std::string>{"orders"});
  }
  EXPECT_THAT(topics(*broker_), ::testing::IsSupersetOf({"red.orders", "blue.orders"}));

  produce(*red, "orders", "of red", {{"enable.idempotence", "true"}});
  produce(*blue, "orders", "of blue");
  for (const std::string protocol : {"classic", "consumer"}) {
    const Settings settings{
        {"group.id", "billing-" + protocol}, {"group.protocol", protocol}, {"auto.offset.reset", "earliest"}};
    for (const auto* tenant : {&red, &blue}) {
      const auto consumer = make_consumer(**tenant, settings);
      ASSERT_EQ(consumer->subscribe({"^ord.*"}), RdKafka::ERR_NO_ERROR);
      const auto records = read_as_group(*consumer, 1);
      ASSERT_EQ(records.size(), 1u) << protocol;
      EXPECT_EQ(records[0].value, tenant == &red ? "of red" : "of blue");
      EXPECT_EQ(consumer->commitSync(), RdKafka::ERR_NO_ERROR);
      EXPECT_FALSE(next_record(*consumer, milliseconds(200)));
      consumer->close();
    }
  }
}

TEST_F(ProxyFilters, TransactionsOfTenantsDoNotFenceEachOther) {
  const auto red = BrokerProcess::proxy(*broker_, {"--name-prefix", "red-t."});
  const auto blue = BrokerProcess::proxy(*broker_, {"--name-prefix", "blue-t."});
  std::vector<std::unique_ptr<TestProducer>> producers;
  for (const auto* tenant : {&red, &blue}) {
    ASSERT_EQ(Admin(**tenant).create_topic("payments", 1), RD_KAFKA_RESP_ERR_NO_ERROR);
    producers.push_back(std::make_unique<TestProducer>(**tenant, Settings{{"transactional.id", "payer"}}));
    ASSERT_EQ(producers.back()->handle().init_transactions(10'000), nullptr);
  }
  for (const auto& producer : producers) {
    ASSERT_EQ(producer->handle().begin_transaction(), nullptr);
    producer->send("payments", 0, "paid");
    ASSERT_EQ(producer->handle().commit_transaction(10'000), nullptr);
  }
  EXPECT_EQ(read_all(*red, "payments", 1).size(), 1u);
}

TEST_F(ProxyFilters, AccessRulesDecideByClientAndTopic) {
  const auto proxy = BrokerProcess::proxy(
      *broker_, {"--access",
                 "allow Write topic=salaries client=payroll,deny topic=salaries,deny cluster client=guest"});
  ASSERT_EQ(Admin(*broker_).create_topic("salaries", 1), RD_KAFKA_RESP_ERR_NO_ERROR);
  ASSERT_EQ(Admin(*broker_).create_topic("news", 1), RD_KAFKA_RESP_ERR_NO_ERROR);
  produce(*proxy, "salaries", "1", {{"client.id", "payroll"}});
  produce(*proxy, "news", "1", {{"client.id", "guest"}});
  EXPECT_EQ(error_of_produce(*proxy, "salaries", {{"client.id", "guest"}}),
            RdKafka::ERR_TOPIC_AUTHORIZATION_FAILED);
  EXPECT_FALSE(topics(*proxy).contains("salaries"));
  EXPECT_TRUE(topics(*proxy).contains("news"));
}

TEST_F(ProxyFilters, PoliciesLimitWhatClientsCreateAndProduce) {
  const auto proxy =
      BrokerProcess::proxy(*broker_, {"--topic-names", "[a-z]+\\.[a-z]+", "--topic-partitions", "2-4",
                                      "--producer-acks", "all", "--producer-compression", "zstd,lz4"});
  Admin admin(*proxy);
  EXPECT_EQ(admin.create_topic("shop.carts", 3), RD_KAFKA_RESP_ERR_NO_ERROR);
  EXPECT_EQ(admin.create_topic("carts", 3), RD_KAFKA_RESP_ERR_POLICY_VIOLATION);
  EXPECT_EQ(admin.create_topic("shop.wishes", 5), RD_KAFKA_RESP_ERR_POLICY_VIOLATION);
  EXPECT_EQ(admin.create_partitions("shop.carts", 5), RD_KAFKA_RESP_ERR_POLICY_VIOLATION);
  EXPECT_EQ(admin.create_partitions("shop.carts", 4), RD_KAFKA_RESP_ERR_NO_ERROR);
  produce(*proxy, "shop.carts", std::string(1000, 'a'), {{"compression.type", "zstd"}});
  produce(*proxy, "shop.carts", "too short to be compressed", {{"compression.type", "zstd"}});
  EXPECT_EQ(error_of_produce(*proxy, "shop.carts", {{"compression.type", "zstd"}, {"acks", "1"}}),
            RdKafka::ERR_POLICY_VIOLATION);
  EXPECT_EQ(error_of_produce(*proxy, "shop.carts"), RdKafka::ERR_POLICY_VIOLATION) << "not compressed";
}

}  // namespace
}  // namespace barnabas::compat
