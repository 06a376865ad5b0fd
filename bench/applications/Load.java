// The load of main.go with Apache Kafka's Java clients, on a topic that exists.
// Arguments: BOOTSTRAP TOPIC PARTITIONS ACTIVE RATE LINGER CODEC WARM_UP SECONDS
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public record Load(String bootstrap, String topic, int partitions, int active, int rate, int linger, String codec,
                   int warmUp, int seconds) {
  static final int CLIENTS = 4;
  static final long SECOND = 1_000_000_000L;
  static final int PATIENCE_MS = 10_000;

  static void sleepUntil(long time) {
    while (System.nanoTime() < time) LockSupport.parkNanos(time - System.nanoTime());
  }

  static void fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  // The key of a record is the time at which it was due.
  void produce(long begin) {
    var producer = new KafkaProducer<>(
        Map.<String, Object>of("bootstrap.servers", bootstrap, "linger.ms", linger, "compression.type", codec),
        new ByteArraySerializer(), new ByteArraySerializer());
    var random = new Random();
    var json = new StringBuilder();
    while (json.length() < 1 << 20)
      json.append("{\"order\":" + random.nextInt(Integer.MAX_VALUE) + ",\"customer\":\"c-" + random.nextInt(9999)
          + "\",\"state\":\"open\"},");
    byte[] text = json.toString().getBytes(StandardCharsets.US_ASCII);
    for (long number = 0; number < (long) rate * (warmUp + seconds) / CLIENTS; number++) {
      long due = begin + number * CLIENTS * SECOND / rate;
      sleepUntil(due);
      int start = random.nextInt(text.length - 1024);
      producer.send(new ProducerRecord<>(topic, random.nextInt(active), ByteBuffer.allocate(8).putLong(due).array(),
          Arrays.copyOfRange(text, start, start + 1024)), (metadata, error) -> { if (error != null) fail(error); });
    }
  }

  void consume(int index, long from, double[] latencies, AtomicInteger next, CountDownLatch missing) {
    var consumer = new KafkaConsumer<>(
        Map.<String, Object>of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest"),
        new ByteArrayDeserializer(), new ByteArrayDeserializer());
    List<TopicPartition> own = new ArrayList<>();
    for (int number = index; number < partitions; number += CLIENTS) own.add(new TopicPartition(topic, number));
    consumer.assign(own);
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        long due = ByteBuffer.wrap(record.key()).getLong();
        if (due < from) continue;
        latencies[next.getAndIncrement()] = (System.nanoTime() - due) / 1e6;
        missing.countDown();
      }
    }
  }

  void run() throws InterruptedException {
    int measured = rate * seconds / CLIENTS * CLIENTS;
    double[] latencies = new double[measured];
    Arrays.fill(latencies, PATIENCE_MS);
    var next = new AtomicInteger();
    var missing = new CountDownLatch(measured);
    long begin = System.nanoTime() + 2 * SECOND, from = begin + warmUp * SECOND;
    for (int number = 0; number < CLIENTS; number++) {
      int index = number;
      new Thread(() -> produce(begin)).start();
      if (index < partitions) new Thread(() -> consume(index, from, latencies, next, missing)).start();
    }
    sleepUntil(from);
    System.out.println("measuring");
    missing.await(seconds * 1000L + PATIENCE_MS, TimeUnit.MILLISECONDS);
    long left = missing.getCount();
    double[] sorted = latencies.clone();
    Arrays.sort(sorted);
    System.out.printf(Locale.ROOT, "{\"records\":%d,\"missing\":%d,\"p50_ms\":%f,\"p99_ms\":%f}%n",
        measured - left, left, sorted[measured / 2], sorted[measured / 100 * 99]);
  }

  public static void main(String[] words) throws InterruptedException {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    new Load(words[0], words[1], Integer.parseInt(words[2]), Integer.parseInt(words[3]), Integer.parseInt(words[4]),
        Integer.parseInt(words[5]), words[6], Integer.parseInt(words[7]), Integer.parseInt(words[8])).run();
    Runtime.getRuntime().halt(0);
  }
}
