package barnabas;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** Describes the brokers for {@link Kafka#start(Config)}. A new one is one empty broker. */
public final class Config {
    int nodes = 1;
    // Kafka's default of 50 partitions for each internal topic would slow down every start.
    final Map<String, Object> settings = new LinkedHashMap<>(Map.of("offsets.topic.num.partitions", 3,
            "transaction.state.log.num.partitions", 3, "share.coordinator.state.topic.num.partitions", 3));
    Path seed;
    boolean hasRegistry;
    String image = "";

    /** Describes one empty broker. */
    public Config() {}

    public Config nodes(int count) {
        nodes = count;
        return this;
    }

    /** Adds settings of a broker, such as {@code "num.partitions=3"}. */
    public Config settings(String... pairs) {
        for (String pair : pairs) {
            String[] parts = pair.split("=", 2);
            if (parts.length < 2) throw new KafkaException("The setting '" + pair + "' must be NAME=VALUE.");
            settings.put(parts[0].strip(), parts[1].strip());
        }
        return this;
    }

    /** Names a seed file or folder, which every reset applies. An empty path names none. */
    public Config seed(Path path) {
        seed = path.toString().isEmpty() ? null : path.toAbsolutePath();
        return this;
    }

    /** Adds a schema registry. */
    public Config registry(boolean isWanted) {
        hasRegistry = isWanted;
        return this;
    }

    /** Runs the brokers in Docker, as the variable BARNABAS_IMAGE does. An empty name chooses no image. */
    public Config image(String name) {
        image = name;
        return this;
    }
}
