import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The only member of a share group. Accepts every record of a topic. */
final class ShareReader extends Task {
    private final String topic;

    ShareReader(String address, Path folder, String topic) {
        super(address, folder, "share");
        this.topic = topic;
    }

    @Override
    void work(History history) throws Exception {
        Properties settings = Verifier.settings(address);
        try (Admin admin = Admin.create(settings)) {
            ConfigEntry earliest = new ConfigEntry("share.auto.offset.reset", "earliest");
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, name),
                List.of(new AlterConfigOp(earliest, AlterConfigOp.OpType.SET)))).all().get();
        }
        settings.put("group.id", name);
        settings.put("fetch.max.wait.ms", "100");
        try (KafkaShareConsumer<String, String> consumer =
                 new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (!stopping) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
                records.forEach(one -> history.add("shared", one.partition(), one.offset()));
                consumer.commitSync(Duration.ofSeconds(3)).forEach((partition, failure) -> {
                    if (failure.isPresent()) return;
                    records.records(partition.topicPartition())
                        .forEach(one -> history.add("settled", one.partition(), one.offset()));
                });
            }
        }
    }
}
