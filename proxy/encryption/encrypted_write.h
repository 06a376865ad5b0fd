// A Produce request with encrypted batches, between the last filter and the broker. README.md has the rules.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"
#include "proxy/encryption/batch_cutter.h"
#include "proxy/encryption/batch_search.h"
#include "proxy/encryption/duplicate_signs.h"
#include "proxy/encryption/failed_batches.h"
#include "proxy/encryption/retry_check.h"
#include "proxy/encryption/stored_pieces.h"
#include "proxy/filters/filter.h"
#include "proxy/message_frame.h"

namespace barnabas::proxy {

// Sends batches that have outgrown their topic's limit in pieces, and makes one response of the broker's.
// Belongs to the connection's thread. Frames include their length.
class EncryptedWrite : public std::enable_shared_from_this<EncryptedWrite> {
 public:
  enum class Splitting : std::uint8_t {
    kFree,        // no other records get the sequences of a failed batch
    kChecked,     // they may, so duplicates are compared with the log
    kNever,       // the client gets the broker's answer as it is
    kNeedsRights  // the same, because the proxy cannot read the log
  };
  struct Plan {
    std::string topic;                 // its name in the upstream
    std::optional<std::size_t> limit;  // nullopt: the batch is cut only after the broker has refused it
    bool is_cut = false;
    Buffer plain = {};  // the batch as the client has sent it, if it is cut
    Splitting splitting = Splitting::kFree;
    bool is_of_transaction = false;  // as in SoughtBatch
    bool has_create_time = false;    // false if that is unknown
  };
  struct Step {
    enum class Kind : std::uint8_t {
      kWaits,   // call again with the same frame after `resume`
      kSends,   // `frame` is the next request for the broker
      kAnswers  // `frame` replaces the response, unless it is empty
    };
    Kind kind = Kind::kAnswers;
    Buffer frame = {};
  };

  // The write of a request, or null if it needs none.
  static EncryptedWrite* of(FilterContext* context);

  // `own_client` may be null. `client` outlives the calls of this object.
  EncryptedWrite(client::Sender* own_client, const Client& client, std::shared_ptr<StoredPieces> pieces,
                 std::shared_ptr<RetryCheck> check)
      : own_client_(own_client), client_(client), pieces_(std::move(pieces)), check_(std::move(check)) {}

  // `batch` is a field of the request. Later filters may change its content.
  void plan(const Payload* batch, Plan plan) { plans_[batch] = std::move(plan); }
  // After the filters: leaves only the first pieces in the request.
  void begin(Message& request);
  // The size of the batches that are cut. Unless it is 0, later requests must wait for the last step.
  std::size_t held_bytes() const { return held_bytes_; }
  // If batches are cut, call it with the encoded request.
  void note_sent(ByteView frame);
  // The client expects no response, although the broker sends one.
  bool is_silent() const { return is_silent_; }
  // An error ends the connection.
  Result<Step, std::string> take_response(ByteView frame, const Resume& resume);

 private:
  using Answer = protocol::ProduceResponse::PartitionProduceResponse;
  using Found = Result<StoredRecords, SearchFailure>;
  using Attempt = DuplicateSigns::Attempt;
  struct Batch {
    SoughtBatch sought;
    Uuid topic_id;  // zero if the request has names
    Buffer plain;
    Payload whole, piece;  // encrypted, if it is checked; `piece` is that of the current request
    bool has_limit = false, has_create_time = false;
    Splitting splitting = Splitting::kFree;
    std::unique_ptr<BatchCutter> cutter;  // null: it stays whole
    bool is_whole = true;                 // in the current request
    std::int32_t sent = 0;                // records in the current request; 0 after the last one
    std::optional<Attempt> attempt;       // from its first answer on, if it is checked
    bool is_new = false;         // a check has shown that of one of its pieces, and so of all later ones
    bool has_uncut_end = false;  // as in DuplicateSigns, for the piece that was answered last
    StoredRecords stored;
    // Another thread sets these while searches_ counts the batch.
    std::optional<Found> found;
    std::optional<Likeness> likeness;

    bool may_split() const { return splitting == Splitting::kFree || splitting == Splitting::kChecked; }
    SoughtBatch sent_records() const;
  };

  static Payload next_piece(Batch& batch);
  // One for each batch; null if the response lacks it.
  std::vector<Answer*> answers_in(protocol::ProduceResponse& response) const;
  // Begins the searches that the answers call for, and returns whether there are any.
  bool searches(const std::vector<Answer*>& answers, const Resume& resume);
  Attempt attempt_of(const Batch& batch) const;
  // Whether an acknowledgement with an append time may be that of another batch's piece.
  bool may_match_piece(const Batch& batch) const;
  bool may_be_duplicate(const Batch& batch, const Answer& answer) const;
  // Reads the acknowledged piece at `offset`, or else looks for the whole batch.
  void search(Batch& batch, std::optional<std::int64_t> offset, const Resume& resume);
  // Returns whether another piece follows. Otherwise `answer` becomes that for the whole batch.
  bool advance(Batch& batch, Answer& answer) const;
  // Returns false if the answer has become a refusal.
  bool passes_check(Batch& batch, Answer& answer) const;
  void note_end(const Batch& batch, const Answer& answer) const;
  void demand_new_epoch(const SoughtBatch& batch, Answer& answer) const;
  std::int64_t unknown_offset() const;
  FailedBatches& failed_batches() const { return client_.lasting_notes->get<FailedBatches>(); }
  DuplicateSigns& signs() const { return client_.lasting_notes->get<DuplicateSigns>(); }
  Result<Step, std::string> conclude();

  client::Sender* const own_client_;
  const Client& client_;
  const std::shared_ptr<StoredPieces> pieces_;
  const std::shared_ptr<RetryCheck> check_;
  std::map<const Payload*, Plan> plans_;
  std::vector<Batch> batches_;
  std::int16_t version_ = 0;
  std::size_t held_bytes_ = 0;
  bool is_silent_ = false, awaits_replicas_ = false, is_changed_ = false;
  std::atomic<int> searches_ = 0;
  std::atomic<std::int32_t> leader_ = -1;  // of the acknowledged partitions, once a check has found it
  Framed<protocol::RequestHeader, protocol::ProduceRequest> request_;  // without topics
  std::optional<Framed<protocol::ResponseHeader, protocol::ProduceResponse>> merged_;
};

}  // namespace barnabas::proxy
