import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Like passengers.py, with Kafka's own client. */
public final class Passengers {
    private static String address;

    private Passengers() {}

    private static Map<String, Object> settings(Map<String, Object> own) {
        var all = new HashMap<>(own);
        all.putAll(Map.of("bootstrap.servers", address, "key.serializer", StringSerializer.class,
            "value.serializer", StringSerializer.class, "key.deserializer", StringDeserializer.class,
            "value.deserializer", StringDeserializer.class));
        return all;
    }

    private static void write(String role) {
        var producer = new KafkaProducer<>(settings(Map.of("enable.idempotence", role.equals("idempotent"))));
        for (int number = 0;; ++number) {
            String value = "java-" + role + "-" + number;
            producer.send(new ProducerRecord<>("orders", number % 3, null, value), (sent, error) ->
                System.out.println(error == null ? "written " + role + " " + value : "failed " + role + " " + error));
            LockSupport.parkNanos(50_000_000);
        }
    }

    private static Function<Duration, ConsumerRecords<Object, Object>> reader(String role) {
        if (role.equals("share")) {
            var consumer = new KafkaShareConsumer<>(settings(Map.of("group.id", "java-share")));
            consumer.subscribe(List.of("orders"));
            return consumer::poll;
        }
        var consumer = new KafkaConsumer<>(settings(Map.of("group.id", "java-" + role, "auto.offset.reset", "earliest",
            "isolation.level", "read_committed", "group.protocol", role.equals("consumer") ? role : "classic")));
        if (role.equals("manual")) {
            consumer.assign(Stream.of(0, 1, 2).map(index -> new TopicPartition("orders", index)).toList());
        } else {
            consumer.subscribe(List.of("orders"));
        }
        return consumer::poll;
    }

    private static void read(String role) {
        for (var poll = reader(role);;) {
            poll.apply(Duration.ofSeconds(1)).forEach(one -> System.out.println("read " + role + " " + one.value()));
        }
    }

    private static KafkaProducer<Object, Object> transactional() {
        var producer = new KafkaProducer<>(settings(Map.of("transactional.id", "java")));
        producer.initTransactions();
        return producer;
    }

    private static void transact(KafkaProducer<Object, Object> producer, String value) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("orders", value));
        producer.commitTransaction();
        System.out.println("written transactional " + value);
    }

    public static void main(String[] arguments) {
        address = arguments[0];
        Thread.setDefaultUncaughtExceptionHandler(
            (thread, error) -> System.out.println("failed " + thread.getName() + " " + error));
        Stream.of("idempotent", "plain").forEach(role -> new Thread(() -> write(role), role).start());
        Stream.of("classic", "consumer", "manual", "share").forEach(role -> new Thread(() -> read(role), role).start());
        var producer = transactional();
        for (var lines = new Scanner(System.in); lines.hasNextLine();) {
            String value = lines.nextLine();
            try {
                transact(producer, value);
            } catch (KafkaException error) {
                System.out.println("renewed transactional " + error);
                producer.close(Duration.ZERO);
                producer = transactional();
                transact(producer, value);
            }
        }
        System.exit(0);
    }
}
