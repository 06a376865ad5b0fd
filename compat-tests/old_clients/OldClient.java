// Writes records with every codec, then reads the topic as a group member; clients.py describes the
// output. Started as a source file, because the API differs between the versions of kafka-clients.
//
//     OldClient ADDRESS TOPIC NAME TOTAL CODEC...

import java.util.Collections;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

public class OldClient {
  private static final int RECORDS = 20;

  private static Properties settings(String address, String kind) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", address);
    for (String part : new String[] {"key", "value"})
      settings.put(part + "." + kind, "org.apache.kafka.common.serialization.String" +
          (kind.equals("serializer") ? "Serializer" : "Deserializer"));
    return settings;
  }

  private static void write(String address, String topic, String name, String codec) throws Exception {
    Properties settings = settings(address, "serializer");
    settings.put("compression.type", codec);
    settings.put("linger.ms", "50");
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings)) {
      java.util.concurrent.Future<?> last = null;
      for (int i = 0; i < RECORDS; ++i)
        last = producer.send(new ProducerRecord<>(topic, name + "-" + codec, Integer.toString(i)));
      last.get();
    }
  }

  public static void main(String[] words) throws Exception {
    String address = words[0], topic = words[1], name = words[2];
    int left = Integer.parseInt(words[3]);
    for (int i = 4; i < words.length; ++i) write(address, topic, name, words[i]);
    Properties settings = settings(address, "deserializer");
    settings.put("group.id", name);
    settings.put("auto.offset.reset", "earliest");
    settings.put("enable.auto.commit", "false");
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings)) {
      List<String> topics = Collections.singletonList(topic);
      consumer.subscribe(topics);
      while (left > 0)
        for (ConsumerRecord<String, String> record : consumer.poll(1000)) {
          System.out.println("read " + record.key() + " " + record.value());
          --left;
        }
      consumer.commitSync();
      System.out.println("committed " + consumer.committed(new TopicPartition(topic, 0)).offset());
    }
  }
}
