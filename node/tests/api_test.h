// The admin API of a node in this process. Its cluster is "cluster-1", with the topics "orders" and
// "payments" of two partitions each.
#pragma once

#include <nlohmann/json.hpp>

#include "network/http/tests/served_test.h"
#include "node/tests/kafka_client.h"
#include "node/tests/running_server.h"
#include "services/admin/row.h"

namespace barnabas::services {

using http::HttpClient;
using Reply = http::ServerReply;

struct ApiTest : http::ServedTest {
  explicit ApiTest(broker::ConfigTexts more = {});
  std::uint16_t port() const override { return running.http_port(); }

  static std::string in_cluster(std::string_view path) { return concat("/v3/clusters/cluster-1", path); }
  // The path of a row, with the names of this fixture for its parameters.
  static std::string path_of(std::string_view pattern);

  client::Requester requester() const;
  void make_topic(const std::string& name, std::int32_t partitions = 1);
  // `record` is the body of a request.
  void write(std::string_view topic, std::string_view record);
  void write_text(std::string_view topic, std::int32_t partition, std::string_view value);
  // Three groups whose member "m" reads "orders": the consumer group "group/1", the share group "shared" and
  // the streams group "words". The first and the last have the offsets 1 and 9 there.
  void make_groups();

  node::RunningServer running;
};

}  // namespace barnabas::services
