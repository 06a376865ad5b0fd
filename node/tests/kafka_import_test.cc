// The import of a cluster of Apache Kafka with ZooKeeper: its nodes, and the directories of a broker.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/strings/text.h"
#include "controller/format.h"
#include "controller/log/snapshot_file.h"
#include "node/zookeeper/kafka_directories.h"
#include "node/zookeeper/kafka_metadata.h"
#include "storage/directories/log_directory.h"
#include "storage/log/partition_metadata.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::node {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

class KafkaImport : public ::testing::Test {
 protected:
  static constexpr const char* kOrdersId = "MkU3OEVBNTcwNTJENDM2Qg";

  KafkaImport() {
    nodes["/cluster/id"].data = R"({"version":"1","id":"old"})";
    nodes["/brokers/topics/orders"].data =
        R"({"partitions":{"1":[3,2],"0":[1,2,3]},"topic_id":"MkU3OEVBNTcwNTJENDM2Qg","version":3,
            "adding_replicas":{"1":[3]},"removing_replicas":{"1":[2]}})";
    nodes["/brokers/topics/orders/partitions/0/state"] = {
        R"({"controller_epoch":2,"leader":3,"version":1,"leader_epoch":7,"isr":[2,3]})", 11};
    nodes["/brokers/topics/plain"].data = R"({"version":1,"partitions":{"0":[2]}})";
  }

  void set(const std::string& path, const std::string& settings) {
    nodes[path].data = concat(R"({"version":1,"config":{)", settings, "}}");
  }
  KafkaMetadata translated(const broker::ConfigTexts& fixed = {}) const {
    auto metadata = translate_nodes(nodes, fixed);
    EXPECT_TRUE(metadata) << metadata.error();
    return std::move(metadata).value();
  }
  // Of broker 2.
  static void fill(storage::SimulatedFileSystem& disk) {
    for (const char* path : {"/a/meta.properties", "/b/meta.properties"})
      disk.put(path, as_bytes("version=0\nbroker.id=2\ncluster.id=old\n"));
    for (const char* folder : {"/a/orders-0", "/b/plain-0"})
      disk.put(concat(folder, "/00000000000000000000.log"), as_bytes("records"));
  }
  std::string import_from(storage::FileSystem& disk, bool founds = true) const {
    const KafkaMetadata metadata = translated();
    KafkaDirectories directories(disk, paths, 2, metadata);
    auto done = directories.check();
    if (done) done = directories.convert("/a", founds);
    return done ? "" : done.error();
  }
  static Uuid id_in(const storage::SimulatedFileSystem& disk, const std::string& folder) {
    const Buffer text = disk.content(folder + "/partition.metadata").value_or(Buffer());
    return storage::parse_partition_metadata(as_text(text)).value_or(Uuid());
  }

  KafkaNodes nodes;
  const std::vector<std::string> paths{"/a", "/b"};
};

TEST_F(KafkaImport, OnlyReplicasThatWereInSyncCountAsCompleteAndEpochsRise) {
  const auto image = translated().image;
  EXPECT_EQ(image->topic("orders")->id.to_string(), kOrdersId);
  const controller::PartitionImage& partition = *image->topic("orders")->partition(0);
  EXPECT_FALSE(partition.has_leader());
  EXPECT_THAT(partition.replicas, ElementsAre(1, 2, 3));
  EXPECT_THAT(partition.isr, IsEmpty());
  EXPECT_THAT(partition.last_known_elr, ElementsAre(3, 2));
  EXPECT_EQ(partition.leader_epoch, 8);
  EXPECT_EQ(partition.partition_epoch, 12);
  for (const std::int32_t id : {1, 2, 3}) EXPECT_TRUE(image->broker(id) && image->broker(id)->fenced);
}

TEST_F(KafkaImport, AReassignmentContinues) {
  const auto image = translated().image;
  const controller::PartitionImage& partition = *image->topic("orders")->partition(1);
  EXPECT_THAT(partition.replicas, ElementsAre(3, 2));
  EXPECT_THAT(partition.adding_replicas, ElementsAre(3));
  EXPECT_THAT(partition.removing_replicas, ElementsAre(2));
}

// Brokers of different versions of Barnabas must agree on it.
TEST_F(KafkaImport, ATopicWithoutAnIdGetsOneFromItsNameAndItsCluster) {
  EXPECT_EQ(translated().image->topic("plain")->id.to_string(), "3Ypy3egSTZmW1PdO47UiFA");
  EXPECT_NE(derived_topic_id("old", "plain"), derived_topic_id("other", "plain"));
  EXPECT_NE(derived_topic_id("old", "plain"), derived_topic_id("old", "other"));
}

TEST_F(KafkaImport, ATopicThatIsMarkedForDeletionIsLeftOutIfTopicsMayBeDeleted) {
  nodes["/admin/delete_topics/orders"];
  EXPECT_EQ(translated().image->topic("orders"), nullptr);
  EXPECT_NE(translated({{"delete.topic.enable", "false"}}).image->topic("orders"), nullptr);
}

TEST_F(KafkaImport, ProducerIdsContinueAfterTheLastBlock) {
  nodes["/latest_producer_id_block"];
  EXPECT_EQ(translated().image->next_producer_id(), 0);
  nodes["/latest_producer_id_block"].data =
      R"({"version":1,"broker":1,"block_start":"5000000000","block_end":"5000000999"})";
  EXPECT_EQ(translated().image->next_producer_id(), 5'000'001'000);
}

TEST_F(KafkaImport, SettingsThatKafka4LacksAreReported) {
  using enum controller::ConfigResourceType;
  set("/config/topics/orders", R"("retention.ms":"-1","segment.bytes":"100","message.format.version":"2.8")");
  set("/config/topics/gone", R"("retention.ms":"1")");
  set("/config/brokers/<default>", R"("log.retention.ms":"5")");
  set("/config/brokers/2", R"("log.cleaner.threads":"2")");
  const KafkaMetadata metadata = translated({{"log.message.timestamp.after.max.ms", "1"}});
  EXPECT_THAT(*metadata.image->configs({kTopic, "orders"}),
              ElementsAre(Pair("retention.ms", "-1"), Pair("segment.bytes", "1048576")));
  EXPECT_THAT(*metadata.image->configs({kTopic, "gone"}), IsEmpty());
  EXPECT_THAT(*metadata.image->configs({kBroker, ""}), ElementsAre(Pair("log.retention.ms", "5")));
  EXPECT_THAT(*metadata.image->configs({kBroker, "2"}), ElementsAre(Pair("log.cleaner.threads", "2")));
  EXPECT_THAT(metadata.warnings,
              ElementsAre(HasSubstr("message.format.version"), HasSubstr("segment.bytes")));
}

TEST_F(KafkaImport, TimestampsKeepTheLimitsThatTheyHad) {
  using enum controller::ConfigResourceType;
  const std::string before = "log.message.timestamp.before.max.ms",
                    after = "log.message.timestamp.after.max.ms";
  const auto of_cluster = [this](const broker::ConfigTexts& fixed) {
    return *translated(fixed).image->configs({kBroker, ""});
  };
  EXPECT_THAT(of_cluster({}), ElementsAre(Pair(after, "9223372036854775807")));
  EXPECT_EQ(of_cluster({{after, "9223372036854775807"}}), of_cluster({}));
  EXPECT_THAT(of_cluster({{after, "5"}}), IsEmpty());
  EXPECT_THAT(of_cluster({{"log.message.timestamp.difference.max.ms", "7"}}),
              ElementsAre(Pair(after, "7"), Pair(before, "7")));
  set("/config/brokers/<default>", R"("log.message.timestamp.difference.max.ms":"8")");
  EXPECT_THAT(of_cluster({}), ElementsAre(Pair(after, "8"), Pair(before, "8")));
  set("/config/topics/orders",
      R"("message.timestamp.difference.max.ms":"9","message.timestamp.after.max.ms":"1")");
  EXPECT_THAT(*translated().image->configs({kTopic, "orders"}),
              ElementsAre(Pair(after.substr(4), "1"), Pair(before.substr(4), "9")));
}

TEST_F(KafkaImport, QuotasKeepTheirEntities) {
  set("/config/users/CN%3Da%20b", R"("producer_byte_rate":"1.0E7","SCRAM-SHA-256":"salt=...")");
  nodes["/config/users/<default>"];
  set("/config/users/<default>/clients/%3Cdefault%3E", R"("request_percentage":"12.5")");
  set("/config/clients/<default>", R"("consumer_byte_rate":"1024")");
  set("/config/ips/10.0.0.1", R"("connection_creation_rate":"3")");
  const controller::QuotaMap expected{
      {{{"user", "CN=a b"}}, {{"producer_byte_rate", 1e7}}},
      {{{"user", std::nullopt}, {"client-id", "<default>"}}, {{"request_percentage", 12.5}}},
      {{{"client-id", std::nullopt}}, {{"consumer_byte_rate", 1024}}},
      {{{"ip", "10.0.0.1"}}, {{"connection_creation_rate", 3}}}};
  EXPECT_EQ(translated().image->quotas(), expected);
}

TEST_F(KafkaImport, ADelegationTokenWithoutARequesterWasRequestedByItsOwner) {
  nodes["/delegation_token/tokens/t"].data =
      R"({"version":1,"owner":"User%3Aalice","renewers":["User%3Abob"],"issueTimestamp":1,"maxTimestamp":3,
          "expiryTimestamp":2,"tokenId":"t"})";
  const auto token = std::get<protocol::DelegationTokenRecord>(translated().records.back());
  EXPECT_EQ(token.owner, "User:alice");
  EXPECT_EQ(token.requester, "User:alice");
  EXPECT_THAT(token.renewers, ElementsAre("User:bob"));
  EXPECT_THAT((std::vector{token.issue_timestamp, token.expiration_timestamp, token.max_timestamp}),
              ElementsAre(1, 2, 3));
}

TEST_F(KafkaImport, ANodeThatCannotBeTranslatedIsNamed) {
  const char* const state = "/brokers/topics/orders/partitions/0/state";
  const std::vector<std::vector<std::string>> cases{
      {"/migration", "{}", "migration to KRaft"},
      {"/admin/reassign_partitions", "{}", "reassignment"},
      {"/brokers/topics/plain", "{\"partitions\":{\"0\":[", "format"},
      {"/brokers/topics/plain", R"({"partitions":{"0":[1],"2":[1]}})", "partition 1 has no replicas"},
      {"/brokers/topics/plain", R"({"partitions":{"0":[4294967297]}})", "out of range"},
      {"/brokers/topics/plain", R"({"partitions":{"0":[1]},"topic_id":"x"})", "topic id"},
      {"/brokers/topics/plain", R"({"partitions":{"0":[1]},"topic_id":"MkU3OEVBNTcwNTJENDM2Qg"})", "exists"},
      {state, R"({"leader":1,"leader_epoch":2147483647,"isr":[1]})", "out of range"},
      {state, R"({"leader":1,"leader_epoch":1})", "format"},
      {"/config/topics/plain", R"({"config":{"retention.ms":"never"}})", "Invalid value never"},
      {"/config/topics/plain", R"({"config":{"remote.storage.enable":"true"}})", "tiered storage"},
      {"/config/brokers/1", R"({"config":{"ssl.key.password":"salt:a,encryptedPassword:b"}})", "encrypted"},
      {"/config/brokers/1", R"({"config":{"listeners":"SSL://:9093"}})", "listeners is dynamic"},
      {"/config/clients/a", R"({"config":{"producer_byte_rate":"0"}})", "greater than 0"},
      {"/latest_producer_id_block", R"({"block_end":"many"})", "out of range"}};
  for (const auto& one : cases) {
    KafkaNodes changed = nodes;
    changed[one[0]].data = one[1];
    const auto metadata = translate_nodes(changed, {});
    ASSERT_FALSE(metadata) << one[1];
    EXPECT_THAT(metadata.error(), ::testing::AllOf(HasSubstr(one[0] + " "), HasSubstr(one[2])));
  }
}

TEST_F(KafkaImport, DirectoriesThatContradictZooKeeperStayUnchanged) {
  const std::vector<std::vector<std::string>> cases{
      {"/b/meta.properties", "version=0\nbroker.id=2\ncluster.id=new\n", "but ZooKeeper has cluster old"},
      {"/b/meta.properties", "version=0\nbroker.id=1\n", "belongs to broker 1, not to 2"},
      {"/b/__cluster_metadata-0/quorum-state", "", "a cluster with KRaft"},
      {"/b/other-0/00000000000000000000.log", "records", "does not know that partition"},
      {"/b/orders-2/00000000000000000000.log", "records", "does not know that partition"},
      {"/b/orders-0/00000000000000000000.log", "records", "Both /a/orders-0 and /b/orders-0"},
      {"/a/orders-0/partition.metadata", storage::partition_metadata_text(Uuid::reserved(200)), "topic id"},
      {"/a/orders-0/leader-epoch-checkpoint", "0\n1\n8 0\n", "older than the records"}};
  for (const auto& one : cases) {
    storage::SimulatedFileSystem disk;
    fill(disk);
    disk.put(one[0], as_bytes(one[1]));
    EXPECT_THAT(import_from(disk), HasSubstr(one[2]));
    EXPECT_EQ(disk.operations(), 0U);
  }
}

TEST_F(KafkaImport, AnInSyncReplicaMustHaveItsFolderNotOnlyACopyThatWasBegun) {
  storage::SimulatedFileSystem disk;
  fill(disk);
  ASSERT_TRUE(disk.rename("/a/orders-0", "/a/orders-0.5f3a-future"));
  EXPECT_THAT(import_from(disk), HasSubstr("in-sync replica of orders-0"));
}

TEST_F(KafkaImport, ALockedDirectoryKeepsItsIdentity) {
  storage::SimulatedFileSystem disk;
  fill(disk);
  const auto lock = disk.lock("/b/.lock");
  EXPECT_THAT(import_from(disk), HasSubstr("another process"));
  EXPECT_THAT(std::string(as_text(*disk.content("/a/meta.properties"))), HasSubstr("version=0"));
}

TEST_F(KafkaImport, FoldersThatKafkaHasGivenUpDoNotMatter) {
  storage::SimulatedFileSystem disk;
  fill(disk);
  nodes["/admin/delete_topics/plain"];
  for (const char* folder : {"/a/gone-0.5f3a-delete", "/a/gone-1.5f3a-stray", "/b/orders-0.5f3a-future"})
    disk.put(concat(folder, "/00000000000000000000.log"), as_bytes("records"));
  disk.put("/a/empty-0/00000000000000000000.log", {});
  disk.put("/b/meta.properties", as_bytes("version=0\nbroker.id=2\n"));
  EXPECT_EQ(import_from(disk, false), "");
  EXPECT_EQ(id_in(disk, "/b/orders-0.5f3a-future").to_string(), kOrdersId);
  EXPECT_FALSE(id_in(disk, "/b/plain-0").is_zero()) << "or a later topic of that name would take it";
  EXPECT_FALSE(disk.content(concat("/a/", controller::kImportFile)));
}

TEST_F(KafkaImport, AfterAPowerLossAtAnyStepTheImportIsCompleteOrRepeated) {
  bool was_stopped = true;
  for (std::uint64_t step = 1; was_stopped; ++step) {
    storage::SimulatedFileSystem disk(step);
    fill(disk);
    disk.stop_at(step);
    was_stopped = !import_from(disk).empty();
    disk.crash(storage::CrashLoss::kRandom);
    const auto is_converted = [&disk](const char* path) {
      return storage::LogDirectory(disk, path).read_identity().has_value();
    };
    if (!is_converted("/a") || !is_converted("/b")) {
      ASSERT_EQ(import_from(disk), "") << step;
    }
    EXPECT_TRUE(is_converted("/a") && is_converted("/b")) << step;
    EXPECT_EQ(id_in(disk, "/a/orders-0").to_string(), kOrdersId) << step;
    EXPECT_EQ(id_in(disk, "/b/plain-0"), derived_topic_id("old", "plain")) << step;
    for (const std::string& path : paths)
      EXPECT_TRUE(as_text(disk.content(concat(path, "/", kKafkaIdentityFile)).value()).contains("version=0"));
    const auto stored =
        controller::read_snapshot(disk.content(concat("/a/", controller::kImportFile)).value());
    EXPECT_EQ(stored.value().records.size(), translated().records.size()) << step;
  }
}

}  // namespace
}  // namespace barnabas::node
