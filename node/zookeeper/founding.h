// Which broker of a stack founds the cluster, and which ones join it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/metadata.h"
#include "client/zookeeper/nodes.h"
#include "common/result.h"

namespace barnabas::node {

// What the founder publishes. Later versions may add fields to its JSON, which others ignore.
struct Founder {
  std::string cluster_id;
  std::int32_t node_id = -1;
  client::Address controller;  // the port is 0 until the founder listens
  bool operator==(const Founder&) const = default;
};
std::string json_of(const Founder& founder);
// nullopt if it is not the JSON of a founder.
std::optional<Founder> parse_founder(std::string_view json);
inline constexpr const char* kFounderPath = "/barnabas/founder";

// The nodes below /barnabas, which stay when brokers stop:
//   /barnabas/founder    the JSON of the founder; who creates it founds the cluster
//   /barnabas/members/N  the id of the cluster that the directories of broker N belong to, empty: of none;
//                        and the address of its controller, if it has one
// While its session lasts, a broker with data of another cluster than the founder's has:
//   /barnabas/rival      its JSON as a founder
// Blocks; not for I/O threads.
class Founding {
 public:
  explicit Founding(const client::zookeeper::Nodes& nodes) : nodes_(nodes) {}

  struct Member {
    std::int32_t node_id = -1;
    std::optional<client::Address> controller;
    bool operator==(const Member&) const = default;
  };
  struct Outcome {
    enum class Kind : std::uint8_t {
      kFounds,   // this broker is the founder
      kJoins,    // another one is: `founder`
      kOpen,     // there is none yet, and this broker may not become it
      kOrphans,  // this broker was, but has lost its data, while `members` still have data of that cluster
    };
    Kind kind{};
    Founder founder = {};
    std::vector<Member> members = {};  // other brokers with data of the founder's cluster
  };
  // Decides for a broker that would found the cluster `self`. Publishes `self` if it is the founder. With
  // `replaces_lost`, that includes a founder with the same id whose cluster is lost; otherwise that counts as
  // another broker, by mistake with the same id.
  struct Rights {
    bool may_found = true;
    bool replaces_lost = true;
  };
  Result<Outcome, client::zookeeper::Error> decide(const Founder& self, Rights rights) const;
  // The same, but replaces a founder with the same id only if its controller does not listen.
  Result<Outcome, client::zookeeper::Error> probe_and_decide(const Founder& self, Rights rights) const;
  Result<bool, client::zookeeper::Error> has_founder() const;
  Result<void, client::zookeeper::Error> note_member(const Member& member,
                                                     const std::string& cluster_id) const;
  // Makes the caller a member without data, under the lowest id from `lowest` on that no member has had.
  Result<std::int32_t, client::zookeeper::Error> take_id(std::int32_t lowest) const;

  Result<void, client::zookeeper::Error> note_rival(const Founder& self) const;
  // For a founder whose cluster is unused: makes the rival the founder, if there is one.
  Result<void, client::zookeeper::Error> give_way(const Founder& self) const;
  // The members with data of the founder's cluster, except these two.
  Result<std::vector<Member>, client::zookeeper::Error> others_of(const Founder& founder,
                                                                  std::int32_t self) const;

 private:
  const client::zookeeper::Nodes& nodes_;
};

}  // namespace barnabas::node
