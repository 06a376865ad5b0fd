// Compares the users and ACLs in ZooKeeper with those that the cluster's metadata has taken from there.
//
// The metadata has a note (controller/zookeeper_notes.h) for each entry that it has taken, also after the
// admin API has removed the entry. So only a difference between ZooKeeper and the notes is a change:
//   resource  the root, a space, and the hash of the ACL, or the user's mechanism, a space and the name
//   key       the time at which the root was created, which identifies the data of one ZooKeeper
//   value     the id of the ACL, or the hash of the credential
// A ZooKeeper that has lost its data has other roots, and a restored one has older znodes. Neither removes
// anything. The note of an ACL that they lack has the key "lost" until ZooKeeper has the ACL again.
//
// Two further notes outlast an entry, so that a restored backup does not bring it back. Both have the key
// "version", and a ZnodeVersion as their value:
//   "known", a space and the resource above    the version in which the entry was first seen
//   "znode", a space and the path              the version that was seen last
// A removed entry is added again only by a znode that is newer than that. A restore lowers this version, so
// a znode with data also has the key "history": its last and its highest time of modification, and its
// highest version. A state that exceeds neither is from a backup.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "client/zookeeper/acl_nodes.h"
#include "common/random.h"
#include "controller/image/metadata_image.h"
#include "controller/record.h"

namespace barnabas::node {

inline constexpr const char* kUsersRoot = "/config/users";

// The time of a znode's creation, and the version of its data, or for a folder that of its children. Only a
// restore makes it decrease.
using ZnodeVersion = std::pair<std::int64_t, std::int32_t>;

// The ACLs or users below one node of ZooKeeper.
struct SecurityRoot {
  struct Entry {
    std::variant<security::AclRule, controller::ScramCredential> content;
    // Of the root that had it. If that is not the current one, the entry counts only until the import.
    std::int64_t created_ms = 0;
    std::string znode = {};  // the path; empty if the entry is from a file
  };
  // The root itself, with the time 0 if ZooKeeper lacks it. nullopt: ZooKeeper does not answer.
  std::optional<client::zookeeper::Node> node = {};
  std::map<std::string, Entry> entries = {};             // by the resource of their note
  std::map<std::string, ZnodeVersion> versions = {};     // by path
  std::map<std::string, std::int64_t> modified_ms = {};  // by path, without the inner folders
};
using SecurityRoots = std::map<std::string, SecurityRoot>;  // by path; only those whose entries are known

// Each adds its roots to `roots`, unless it fails. The first returns the paths of damaged nodes.
Result<std::vector<std::string>, client::zookeeper::Error> read_acls(const client::zookeeper::Nodes& nodes,
                                                                     SecurityRoots& roots);
Result<void, client::zookeeper::Error> read_users(const client::zookeeper::Nodes& nodes,
                                                  SecurityRoots& roots);
// Adds the rules to the entries of their roots. `created_ms` has the times of both roots.
void add_acls(std::vector<security::AclRule> rules, const std::map<std::string, std::int64_t>& created_ms,
              SecurityRoots& roots, const std::string& znode = {});

// The records that bring the metadata up to date. Any prefix of them leaves a state that the next call
// completes.
controller::MetadataRecords security_changes(const controller::MetadataImage& image,
                                             const SecurityRoots& roots, Random& random);
// The ACLs that these records would add.
std::vector<security::AclRule> pending_acls(const controller::MetadataImage& image,
                                            const SecurityRoots& roots);
// The credential that these records would set.
std::optional<controller::ScramCredential> pending_user(const controller::MetadataImage& image,
                                                        const SecurityRoots& roots,
                                                        const controller::ScramKey& key);
// Calls `remove` for each ACL that the admin API has removed, but ZooKeeper still has. If that returns true,
// the ACL leaves `roots`. Returns whether one has. `image` lacks no security_changes().
bool drop_removed_acls(const controller::MetadataImage& image, SecurityRoots& roots,
                       const std::function<bool(const security::AclRule&)>& remove);
// The ACLs that ZooKeeper has lost. `image` lacks no security_changes().
std::vector<security::AclRule> lost_acls(const controller::MetadataImage& image, const SecurityRoots& roots);
// The roots that come from a backup, and whose state the metadata has not noted yet.
std::vector<std::string> restored_roots(const controller::MetadataImage& image, const SecurityRoots& roots);

// Whether the metadata has taken this from ZooKeeper.
bool is_from_zookeeper(const controller::MetadataImage& image, const controller::AclEntry& acl);
bool is_from_zookeeper(const controller::MetadataImage& image, const controller::ScramKey& key,
                       const controller::ScramCredential& credential);

}  // namespace barnabas::node
