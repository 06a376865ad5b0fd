package suite;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.LocalTieredStorage;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/**
 * Repeats the uploads and deletions of one broker in the LocalTieredStorage that the tests watch. A thread learns of
 * them from the broker's replicas of __remote_log_metadata, until the test removes the log directories.
 */
public final class RemoteStore {
    /** The store of all clusters of this JVM. The names of objects contain the ids of their topics. */
    static final Path FOLDER = Path.of(System.getProperty("java.io.tmpdir"));

    private final KafkaConfig config;
    private final LocalTieredStorage watched = new LocalTieredStorage();
    private final RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
    private final Map<RemoteLogSegmentId, RemoteLogSegmentMetadata> segments = new HashMap<>();
    private final Set<RemoteLogMetadata> repeated = new HashSet<>();

    public RemoteStore(KafkaConfig config) {
        this.config = config;
        watched.configure(Map.of("broker.id", config.nodeId(),
            "dir", config.remoteLogManagerConfig().remoteStorageManagerProps().get("dir")));
        new Thread(this::follow, "remote-store").start();
    }

    public RemoteStorageManager storageManager() {
        return watched;
    }

    private void follow() {
        while (new File(config.logDirs().get(0)).exists()) {
            config.logDirs().stream().flatMap(folder -> filesIn(new File(folder), "__remote_log_metadata-\\d+"))
                .flatMap(RemoteStore::segmentsIn).forEach(this::read);
            Utils.sleep(50);
        }
    }

    static Stream<File> segmentsIn(File partition) {
        return filesIn(partition, "\\d+\\.log");
    }

    private static Stream<File> filesIn(File folder, String pattern) {
        return Stream.ofNullable(folder.listFiles((same, name) -> name.matches(pattern))).flatMap(Arrays::stream)
            .sorted();
    }

    private void read(File log) {
        try {
            for (var record : MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(log.toPath())))
                .records()) {
                RemoteLogMetadata event = serde.deserialize(Utils.toArray(record.value()));
                if (event instanceof RemoteLogSegmentMetadata segment) {
                    segments.put(segment.remoteLogSegmentId(), segment);
                } else if (event instanceof RemoteLogSegmentMetadataUpdate update
                    && brokerOf(update) == config.nodeId() && repeated.add(update)) {
                    repeat(segments.get(update.remoteLogSegmentId()), update.state());
                }
            }
        } catch (NoSuchFileException erased) {
            System.err.println("stand-in: the test has erased " + log);
        } catch (IOException | RemoteStorageException failure) {
            failure.printStackTrace(); // the test fails if it waits for this event
        }
    }

    /** Any broker of Barnabas may delete the objects of a deleted topic. Tests expect the one that uploaded them. */
    private int brokerOf(RemoteLogSegmentMetadataUpdate update) {
        String folder = update.topicIdPartition().topicPartition().toString();
        boolean isDeleted = update.state() == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED
            && config.logDirs().stream().noneMatch(directory -> new File(directory, folder).exists());
        return isDeleted ? segments.get(update.remoteLogSegmentId()).brokerId() : update.brokerId();
    }

    private void repeat(RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) throws RemoteStorageException {
        TopicIdPartition partition = segment.topicIdPartition();
        Path object = FOLDER.resolve("%s-%s/%d/%020d-%s.log".formatted(partition.topic(), partition.topicId(),
            partition.partition(), segment.startOffset(), segment.remoteLogSegmentId().id()));
        if (state == RemoteLogSegmentState.COPY_SEGMENT_FINISHED && Files.exists(object)) {
            // The indexes must exist, but tests read only the records.
            watched.copyLogSegmentData(segment,
                new LogSegmentData(object, object, object, Optional.empty(), object, ByteBuffer.allocate(1)));
        } else if (state == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED && Files.notExists(object)) {
            watched.deleteLogSegmentData(segment);
        }
    }
}
