// Follows the metadata log of the active controller.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "broker/cluster/controller_location.h"
#include "broker/cluster/counted_servers.h"
#include "broker/cluster/quorum_contact.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "controller/controller.h"
#include "controller/metadata_copy.h"
#include "protocol/messages/fetch_snapshot_response.h"

namespace barnabas::broker {

// Has one fetch under way at any time. Images are published on the pool, one after the other. Any thread may
// call; the location and the threads must outlive the last callback.
class MetadataFollower {
 public:
  struct Node {
    std::int32_t id = -1;
    Uuid directory_id;  // of the metadata directory
    std::string cluster_id;
    const Clock& clock;
    QuorumContact& contact;
    // Whether the node's data belongs to another history than this metadata. Asked until the first image is
    // published.
    std::function<bool(const controller::MetadataImage&)> is_foreign;
  };
  MetadataFollower(network::IoThreads& threads, ControllerLocation& location, Node node,
                   controller::HistoryFile history, QuorumTraffic& traffic);

  // Blocks until the state of the cluster at this time is published. The error says why it cannot be read.
  Result<void, std::string> start(controller::Controller::Publisher publisher);
  // Blocks until the record at `offset` is published. False after the timeout.
  bool await(std::int64_t offset, std::chrono::milliseconds timeout);
  // The offset of the last published record.
  std::int64_t published() const { return published_; }
  // Whether it waits because the controller's log has another history.
  bool refuses_leader() const { return refuses_leader_; }
  // Whether the published metadata was complete so recently that no session can have ended since.
  bool has_lease() const { return node_.clock.monotonic_ms() < lease_until_ms_; }
  // As an observer of the quorum.
  controller::QuorumStatus status();
  // Publishes nothing more after it has returned. Not from an I/O thread. Idempotent.
  void stop();

 private:
  void fetch();
  void fetch_after(std::chrono::milliseconds delay);
  // `asked_for` is not set in a fetch of new records.
  void answered(const client::Address& from, const controller::HistoryMark& asked_for,
                controller::FetchedMetadata answer);
  void note_contact(const client::Address& asked, QuorumContact::Answer answer);
  void note_leader(const controller::FetchedMetadata& answer);
  void doubt(const client::Address& leader);
  void take(const controller::FetchedMetadata& answer);
  void fetch_snapshot(controller::OffsetAndEpoch id, std::shared_ptr<Buffer> bytes);
  void fetch_more();
  void discard_copy() REQUIRES(copying_);
  bool accept_first_image() REQUIRES(copying_);
  void publish() REQUIRES(copying_);
  void note_controllers(const controller::ImageChanges& changes) REQUIRES(copying_);
  void give_up(std::string why);

  network::IoThreads& threads_;
  ControllerLocation& location_;
  const Node node_;
  CountedServers servers_;
  controller::Controller::Publisher publisher_;

  Mutex copying_;  // held while an answer is applied and published
  controller::MetadataCopy copy_ GUARDED_BY(copying_);
  controller::HistoryFile history_ GUARDED_BY(copying_);
  std::atomic<int> doubts_ = 0;  // since the last answer of a leader with this node's history
  std::atomic<bool> refuses_leader_ = false;
  std::set<std::string> strangers_;  // addresses of nodes with another cluster id; only for answered()
  std::int64_t high_watermark_ GUARDED_BY(copying_) = -1;
  bool stopped_ GUARDED_BY(copying_) = false;

  std::atomic<std::int64_t> published_{-1};
  std::atomic<std::int64_t> asked_ms_{0};  // when the last fetch was sent
  std::atomic<std::int64_t> lease_until_ms_{INT64_MIN};
  Mutex state_;
  Condition changed_;
  std::int64_t start_offset_ GUARDED_BY(state_) = -1;  // the high watermark of the first answer
  controller::QuorumStatus status_ GUARDED_BY(state_);
  std::string failure_ GUARDED_BY(state_);  // why the first state cannot be read
};

}  // namespace barnabas::broker
