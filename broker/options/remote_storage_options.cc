#include "broker/options/tables.h"

#include "common/settings/option_rows.h"

namespace barnabas::broker {

namespace {

using enum OptionScope;
using enum OptionType;
using enum OptionUpdate;
using enum OptionUse;

constexpr Option kRemoteStorageOptions[] = {
    {"barnabas.backup.interval.ms", kInt, "0", at_least(0), kReadOnly, kActs,
     "Age at which the object store has all records, ACLs, users and quotas; 0 for no such backup."},
    {"barnabas.backup.retention.ms", kLong, "604800000", at_least(0), kReadOnly, kActs,
     "How far back the backup can be restored; deleted records leave the store after that."},
    as_internal(option_for(kTopic, "barnabas.cleanup.hold", kBoolean, "false", any_value(), kActs,
                           "Suspends retention and compaction; barnabas storage restore sets it.")),
    {"barnabas.remote.access.key.id", kString, std::nullopt, any_value(), kReadOnly, kActs,
     "Access key for S3; without it, the usual sources of AWS are asked."},
    {"barnabas.remote.addressing", kString, std::nullopt, any_value(), kReadOnly, kActs,
     "Where a request names the bucket: path, or virtual for the host name."},
    {"barnabas.remote.endpoint", kString, std::nullopt, any_value(), kReadOnly, kActs,
     "URL of an S3 server that is not Amazon's."},
    {"barnabas.remote.headers", kString, std::nullopt, any_value(), kReadOnly, kActs,
     "Headers that the bucket demands, such as x-amz-server-side-encryption=aws:kms."},
    {"barnabas.remote.proxy", kPassword, std::nullopt, any_value(), kReadOnly, kActs,
     "Proxy for the requests to S3: http://host:port or http://user:password@host:port."},
    {"barnabas.remote.region", kString, std::nullopt, any_value(), kReadOnly, kActs,
     "Region of the S3 bucket."},
    {"barnabas.remote.secret.access.key", kPassword, std::nullopt, any_value(), kReadOnly, kActs,
     "Secret of barnabas.remote.access.key.id."},
    {"barnabas.remote.url", kString, std::nullopt, any_value(), kReadOnly, kActs,
     "The object store of tiered storage: s3://bucket/prefix or file:///folder."},
    as_internal(option_for(kTopic, "barnabas.remote.restore", kString, std::nullopt, any_value(), kActs,
                           "Set while barnabas storage restore brings the topic back.")),
    {"follower.fetch.last.tiered.offset.enable", kBoolean, "false", any_value(), kClusterWide, kActs,
     "Whether a new follower starts after the last offset in remote storage."},
    {"remote.fetch.max.wait.ms", kInt, "500", at_least(1), kClusterWide, kActs,
     "Time that a fetch with a shorter wait of its own waits for remote storage."},
    {"remote.list.offsets.request.timeout.ms", kLong, "30000", at_least(1), kClusterWide, kActs,
     "Maximum time that a ListOffsets request waits for remote storage."},
    {"remote.log.index.file.cache.total.size.bytes", kLong, "1073741824", at_least(1), kClusterWide,
     kAccepted, "Disk space for index files fetched from remote storage."},
    as_internal({"remote.log.index.file.cache.ttl.ms", kLong, "900000", at_least(-1), kReadOnly, kAccepted,
                 "Time for which index files fetched from remote storage are cached."}),
    {"remote.log.manager.copier.thread.pool.size", kInt, "10", at_least(1), kClusterWide, kActs,
     "Threads that copy and delete remote segments; a change needs a restart."},
    {"remote.log.manager.copy.max.bytes.per.second", kLong, "9223372036854775807", at_least(1), kClusterWide,
     kActs, "Maximum bytes per second copied to remote storage."},
    {"remote.log.manager.copy.quota.window.num", kInt, "11", at_least(1), kReadOnly, kActs,
     "Number of samples kept for the quota on copies to remote storage."},
    {"remote.log.manager.copy.quota.window.size.seconds", kInt, "1", at_least(1), kReadOnly, kActs,
     "Length in seconds of one sample of the quota on copies to remote storage."},
    {"remote.log.manager.expiration.thread.pool.size", kInt, "10", at_least(1), kClusterWide, kAccepted,
     "Threads that delete expired segments from remote storage."},
    {"remote.log.manager.fetch.max.bytes.per.second", kLong, "9223372036854775807", at_least(1), kClusterWide,
     kActs, "Maximum bytes per second fetched from remote storage."},
    {"remote.log.manager.fetch.quota.window.num", kInt, "11", at_least(1), kReadOnly, kActs,
     "Number of samples kept for the quota on fetches from remote storage."},
    {"remote.log.manager.fetch.quota.window.size.seconds", kInt, "1", at_least(1), kReadOnly, kActs,
     "Length in seconds of one sample of the quota on fetches from remote storage."},
    {"remote.log.manager.follower.thread.pool.size", kInt, "2", at_least(1), kClusterWide, kActs,
     "Threads that start replicas from remote storage; a change needs a restart."},
    {"remote.log.manager.task.interval.ms", kLong, "30000", at_least(1), kReadOnly, kActs,
     "Time between two runs of the tasks for remote storage."},
    as_internal({"remote.log.manager.task.retry.backoff.max.ms", kLong, "30000", at_least(1), kReadOnly,
                 kActs, "Maximum wait before a failed task for remote storage runs again."}),
    as_internal({"remote.log.manager.task.retry.backoff.ms", kLong, "500", at_least(1), kReadOnly, kActs,
                 "Initial wait before a failed task for remote storage runs again."}),
    as_internal({"remote.log.manager.task.retry.jitter", kDouble, "0.2", between(0, 0.5), kReadOnly,
                 kAccepted,
                 "Random fraction of the wait before a failed task for remote storage runs again."}),
    {"remote.log.manager.thread.pool.size", kInt, "2", at_least(1), kReadOnly, kAccepted,
     "Threads for the tasks of remote storage."},
    {"remote.log.metadata.custom.metadata.max.bytes", kInt, "128", at_least(0), kReadOnly, kAccepted,
     "Largest custom metadata that a plugin may attach to a remote segment."},
    {"remote.log.metadata.manager.class.name", kString,
     "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager", non_empty(),
     kReadOnly, kAccepted,
     "Java class that stores metadata of remote segments; Barnabas loads no Java classes."},
    {"remote.log.metadata.manager.class.path", kString, std::nullopt, any_value(), kReadOnly, kAccepted,
     "Class path of the remote metadata manager."},
    {"remote.log.metadata.manager.impl.prefix", kString, "rlmm.config.", non_empty(), kReadOnly, kAccepted,
     "Prefix of the keys that are passed to the remote metadata manager."},
    {"remote.log.metadata.manager.listener.name", kString, std::nullopt, non_empty(), kReadOnly, kAccepted,
     "Listener that the remote metadata manager connects to."},
    {"remote.log.reader.max.pending.tasks", kInt, "100", at_least(1), kReadOnly, kAccepted,
     "Maximum number of queued reads from remote storage."},
    {"remote.log.reader.threads", kInt, "10", at_least(1), kClusterWide, kActs,
     "Threads for each kind of remote read, up to 48 unless it is set; a change needs a restart."},
    {"remote.log.storage.manager.class.name", kString, std::nullopt, non_empty(), kReadOnly, kActs,
     "Not needed; the class of Aiven's plugin stands for the built-in stores."},
    {"remote.log.storage.manager.class.path", kString, std::nullopt, any_value(), kReadOnly, kAccepted,
     "Class path of the remote storage manager."},
    {"remote.log.storage.manager.impl.prefix", kString, "rsm.config.", non_empty(), kReadOnly, kActs,
     "Prefix of the keys that are passed to the remote storage manager."},
    {"remote.log.storage.system.enable", kBoolean, "false", any_value(), kReadOnly, kActs,
     "Whether remote (tiered) storage is enabled."},
    as_internal({"rlmm.config.remote.log.metadata.topic.min.isr", kShort, "2", at_least(1), kReadOnly, kActs,
                 "min.insync.replicas of the topic __remote_log_metadata."}),
    as_internal({"rlmm.config.remote.log.metadata.topic.num.partitions", kInt, "50", at_least(1), kReadOnly,
                 kActs, "Partitions of the topic __remote_log_metadata."}),
    as_internal({"rlmm.config.remote.log.metadata.topic.replication.factor", kShort, "3", at_least(1),
                 kReadOnly, kActs, "Replicas of the topic __remote_log_metadata."}),
    as_internal({"rlmm.config.remote.log.metadata.topic.retention.ms", kLong, "-1", at_least(-1), kReadOnly,
                 kActs, "retention.ms of the topic __remote_log_metadata."}),
};

}  // namespace

OptionTable remote_storage_options() {
  return kRemoteStorageOptions;
}

}  // namespace barnabas::broker
