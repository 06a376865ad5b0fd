#include "broker/metrics/client_software.h"

namespace barnabas::broker {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::shared_ptr<dispatch::ClientConnection> connect(const std::string& software, const std::string& version) {
  auto client = std::make_shared<dispatch::ClientConnection>();
  client->listener = "PLAINTEXT";
  client->software_name = software;
  client->software_version = version;
  return client;
}

std::string shown(ClientSoftware& clients) {
  MetricsWriter writer;
  clients.write(writer);
  return writer.text();
}

std::string line(const std::string& software, const std::string& version, int count) {
  return "connections{client_software_name=\"" + software + "\",client_software_version=\"" + version +
         "\",listener=\"PLAINTEXT\"} " + std::to_string(count) + "\n";
}

TEST(ClientSoftware, CountsOpenConnectionsByProgram) {
  ClientSoftware clients;
  std::vector<std::shared_ptr<dispatch::ClientConnection>> open;
  for (const char* version : {"4.1.0", "4.1.0", "3.9.1"})
    clients.introduced(open.emplace_back(connect("apache-kafka-java", version)));
  clients.introduced(open.front());  // a repeated ApiVersions request
  EXPECT_THAT(shown(clients), HasSubstr(line("apache-kafka-java", "4.1.0", 2)));
  EXPECT_THAT(shown(clients), HasSubstr(line("apache-kafka-java", "3.9.1", 1)));
  open.pop_back();
  open.front()->gone = true;  // closed, but a pending request still refers to it
  EXPECT_THAT(shown(clients), HasSubstr(line("apache-kafka-java", "4.1.0", 1)));
  EXPECT_THAT(shown(clients), Not(HasSubstr("3.9.1")));
}

TEST(ClientSoftware, DropsClosedConnections) {
  ClientSoftware clients;
  std::weak_ptr<dispatch::ClientConnection> first;
  for (int i = 0; i < 1000; ++i) {
    const auto client = connect("librdkafka", "2.5.0");
    if (i == 0) first = client;
    clients.introduced(client);
  }
  EXPECT_TRUE(first.expired());
  EXPECT_EQ(shown(clients), "");
}

}  // namespace
}  // namespace barnabas::broker
