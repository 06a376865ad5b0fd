// A member of a share group, its sessions, and its answers to the records that it gets (KIP-932). Nothing
// here does I/O or is thread-safe: the owner sends the requests, and passes the responses back.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "client/admin/admin.h"
#include "client/consumer/fetched_records.h"
#include "protocol/messages/share_acknowledge_request.h"
#include "protocol/messages/share_fetch_request.h"
#include "protocol/messages/share_fetch_response.h"
#include "protocol/messages/share_group_heartbeat_response.h"

namespace barnabas::client {

enum class Acknowledgement : std::int8_t {
  kGap = 0,  // no record has this offset
  kAccept = 1,
  kRelease = 2,  // to be delivered again
  kReject = 3    // not to be delivered again
};

struct AcknowledgedRange {
  std::int64_t first = 0;
  std::int64_t last = 0;
  Acknowledgement type = Acknowledgement::kAccept;
  bool operator==(const AcknowledgedRange&) const = default;
};
using AcknowledgedRanges = std::vector<AcknowledgedRange>;  // by offset

// Adds offsets after those in `ranges`, to the last range if possible.
void acknowledge(AcknowledgedRanges& ranges, std::int64_t first, std::int64_t last, Acknowledgement type);

// Finds the records of a partition that belong to the member. Others in the same response do not.
class AcquiredRecords {
 public:
  using Ranges = std::vector<protocol::ShareFetchResponse::AcquiredRecords>;

  // Both outlive this object. Offsets without a record are added to `acknowledged`.
  AcquiredRecords(const Ranges& ranges, AcknowledgedRanges& acknowledged)
      : ranges_(ranges), acknowledged_(acknowledged) {}

  // How often the record at `offset` has been delivered, including this time; nullopt if it does not belong
  // to the member. To be called for each record in the order of offsets.
  std::optional<std::int16_t> find(std::int64_t offset);
  // To be called after the last record of the response.
  void finish() { skip_to(INT64_MAX); }

 private:
  void skip_to(std::int64_t offset);

  const Ranges& ranges_;
  AcknowledgedRanges& acknowledged_;
  std::size_t range_ = 0;
  std::int64_t next_ = 0;  // earlier offsets have been dealt with
};

// Names in comments are those of Kafka's consumer, with its defaults.
struct ShareOptions {
  std::string group;  // group.id
  std::string topic;
  std::chrono::milliseconds fetch_wait{500};  // fetch.max.wait.ms
  std::int32_t least_fetch_bytes = 1;         // fetch.min.bytes
  std::int32_t fetch_bytes = 52'428'800;      // fetch.max.bytes
  std::int32_t most_records = 500;            // max.poll.records
};

// The membership in the group, which chooses the partitions.
class ShareMember {
 public:
  using Response = protocol::ShareGroupHeartbeatResponse;
  struct Assignment {
    Uuid topic = {};
    std::set<std::int32_t> partitions = {};
    bool ends_sessions = false;  // the group has removed the member
  };

  explicit ShareMember(ShareOptions chosen);

  // Also joins.
  AdminCall<Response> heartbeat() const { return heartbeat_with(epoch_); }
  AdminCall<Response> leave() const;
  // The new assignment. Nullopt if there is none, or for an error that another join does not cure.
  std::optional<Assignment> take(const Response& response);
  bool is_member() const { return epoch_ != 0; }

  // Any thread may read these two.
  const ShareOptions options;
  const std::string id;

 private:
  AdminCall<Response> heartbeat_with(std::int32_t epoch) const;

  const Coordinator group_{options.group};
  std::int32_t epoch_ = 0;
};

// The session of a member with one broker. It ends with the connection.
class ShareSession {
 public:
  using Partitions = std::set<std::int32_t>;
  struct Verdict {
    Acknowledgement type = Acknowledgement::kAccept;
    bool goes_on = true;  // false: passes on no further record; only close() may follow
  };
  using See = FunctionRef<Verdict(const ReceivedRecord&)>;

  // Also acknowledges the records of the last response.
  protocol::ShareFetchRequest fetch(const ShareMember& member, Uuid topic_id, const Partitions& wanted);
  // Takes the error code of a whole response. False if the session has ended.
  bool advance(protocol::ErrorCode error);
  // Passes on the member's records. False if a verdict has ended that.
  Result<bool, Error> read(const std::string& topic, const protocol::ShareFetchResponse::PartitionData& data,
                           See see);
  void forget_acknowledgements() { acknowledged_.clear(); }
  // Acknowledges records, and releases the others.
  protocol::ShareAcknowledgeRequest close(const ShareMember& member, Uuid topic_id) const;

  bool has_begun() const { return epoch_ != 0; }
  bool is_idle() const { return partitions_.empty() && acknowledged_.empty(); }

 private:
  std::int32_t epoch_ = 0;
  Partitions partitions_;
  std::map<std::int32_t, AcknowledgedRanges> acknowledged_;  // by partition, to be sent
};

}  // namespace barnabas::client
