// The steps of a simulated world: a list that is generated from a seed and can be shortened.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace barnabas::simulation {

enum class StepKind : std::uint8_t {
  kProduce,        // an idempotent producer sends its next batch, or repeats the one without a response
  kRepeat,         // it repeats a batch that already has a response
  kTransactWrite,  // a transactional producer writes to a partition
  kTransactEnd,    // its transaction is committed or aborted, or one of its markers is written
  kSync,           // the thread pool runs, which completes group commits
  kRead,           // a consumer of each isolation level reads a partition and checks what it sees
  kRoll,           // a segment is closed
  kDeleteRecords,  // the log start offset is raised; closed segments below it are deleted
  kCheckpoint,     // recovery points, log start offsets and high watermarks are written
  kFlushDue,       // flushes logs that are due and deletes pending files
  kCompact,        // the cleaner compacts the dirtiest log
  kExpireTime,     // a long time passes
  kFault,          // a later operation fails: machine stop, disk error or full disk
  kKill,           // the process is killed; the page cache survives
  kPowerLoss,      // unsynced data is lost, completely or partly
  kRestart,        // clean stop and start
};

std::string_view step_name(StepKind kind);

// Each step chooses its details (producer, partition, amount) with its own seed and the current state of the
// world. It therefore still works if other steps are removed from the list.
struct Step {
  StepKind kind = StepKind::kSync;
  std::uint64_t seed = 0;
};

std::vector<Step> make_steps(std::uint64_t seed, std::size_t count);

}  // namespace barnabas::simulation
