import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes 0, 1, 2 and so on to each of three partitions, and reads them in a group, until its input ends. Prints
 * {@code written|failed|read PARTITION NUMBER}. {@code Traffic ADDRESS TOPIC}
 */
public final class Traffic {
    private Traffic() {}

    private static void write(String address, String topic) {
        var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", address),
            new StringSerializer(), new StringSerializer());
        for (int number = 0;; ++number) {
            for (int partition = 0; partition < 3; ++partition) {
                String which = " " + partition + " " + number;
                producer.send(new ProducerRecord<>(topic, partition, null, "" + number),
                    (sent, error) -> System.out.println((error == null ? "written" : "failed") + which));
            }
            LockSupport.parkNanos(100_000_000);
        }
    }

    private static void read(String address, String topic) {
        var consumer = new KafkaConsumer<>(
            Map.<String, Object>of("bootstrap.servers", address, "group.id", topic, "auto.offset.reset", "earliest"),
            new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            consumer.poll(Duration.ofMillis(200))
                .forEach(one -> System.out.println("read " + one.partition() + " " + one.value()));
        }
    }

    public static void main(String[] arguments) throws IOException {
        new Thread(() -> write(arguments[0], arguments[1])).start();
        new Thread(() -> read(arguments[0], arguments[1])).start();
        System.in.readAllBytes();
        System.exit(0);
    }
}
