import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

/** Counter ADDRESS NAME PROTOCOL GUARANTEE FOLDER counts the keys of `orders` into NAME until its input ends. */
public final class Counter {
    public static void main(String[] words) throws Exception {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream("orders", Consumed.with(Serdes.String(), Serdes.String())).groupByKey().count().toStream()
            .mapValues(count -> count.toString()).to(words[1], Produced.with(Serdes.String(), Serdes.String()));
        Properties settings = new Properties();
        // Without the cache, each record that is processed twice shows in the output.
        settings.putAll(Map.of("bootstrap.servers", words[0], "application.id", words[1], "group.protocol", words[2],
            "processing.guarantee", words[3], "state.dir", words[4], "statestore.cache.max.bytes", "0",
            "default.dsl.store", "in_memory"));
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.setStateListener((now, before) -> {
            if (now == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
        });
        streams.start();
        System.in.readAllBytes();
        Runtime.getRuntime().halt(0);
    }
}
