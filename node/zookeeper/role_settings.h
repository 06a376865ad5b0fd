// The settings of KRaft for the brokers of a stack with ZooKeeper.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/configs/config_layers.h"
#include "client/metadata.h"
#include "common/result.h"

namespace barnabas::node {

// Makes the broker the only controller, too. Other brokers reach that at the advertised address of the
// inter-broker listener. It also listens at that listener's port plus 1000 or the next free one, where nodes
// of earlier versions have recorded it. Keeps a controller listener that is there. Returns the address for
// others, whose port is 0 if the system will choose it. The error is a sentence for the operator.
Result<client::Address, std::string> make_founder(broker::ConfigTexts& texts, const std::string& host_name);

// Makes the broker a member of the cluster of that controller.
void make_member(broker::ConfigTexts& texts, const client::Address& controller);

// Makes the broker a controller among others, which it finds at the given addresses or, if there are none, in
// its own metadata. `texts` has gone through make_founder().
void share_control(broker::ConfigTexts& texts, const std::vector<client::Address>& others);

// "host:port" of the first PLAINTEXT listener, for other machines; empty if there is none.
std::string plain_address(const broker::ConfigTexts& texts, const std::string& host_name);

// The advertised addresses of the broker's listeners; none if the settings are invalid.
std::vector<client::Address> advertised_addresses(const broker::ConfigTexts& texts,
                                                  const std::string& host_name);

// What the log directories hold.
struct HeldData {
  enum class Kind : std::uint8_t {
    kNothing,   // or no more than a start that was interrupted
    kMetadata,  // those of a founder, or of anything that this program refuses to start with
    kRecords,   // those of a member, or of a controller that is no voter yet
  };
  Kind kind{};
  std::string cluster_id = {};  // empty if unknown
  std::optional<std::int32_t> node_id = {};
  bool needs_import = false;  // a directory is that of a Kafka with ZooKeeper
  bool is_imported = false;   // a directory was
};
HeldData held_data(const broker::ConfigTexts& texts);

// Stacks with ZooKeeper often delete meta.properties before each start, because Kafka writes it again. So
// each log directory has a copy under this name.
inline constexpr std::string_view kIdentityCopy = "barnabas.identity";
// Each error is a sentence for the operator.
Result<void, std::string> copy_identities(const std::vector<std::string>& directories);
Result<void, std::string> restore_identities(const std::vector<std::string>& directories);

}  // namespace barnabas::node
