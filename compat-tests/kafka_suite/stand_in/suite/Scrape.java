package suite;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** What a node's /metrics shows at one moment. It is empty if the node does not answer. */
public record Scrape(Map<String, String> series) {
    static Scrape from(int port) {
        Map<String, String> series = new HashMap<>();
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(30_000);
            // With HTTP/1.1, a large body would come in chunks.
            socket.getOutputStream().write("GET /metrics HTTP/1.0\r\nHost: localhost\r\nConnection: close\r\n\r\n"
                .getBytes(StandardCharsets.UTF_8));
            new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines()
                .filter(line -> line.startsWith("kafka_")).forEach(line -> {
                    int blank = line.lastIndexOf(' ');
                    series.put(line.substring(0, blank), line.substring(blank + 1));
                });
        } catch (IOException stopped) {
            series.clear();
        }
        return new Scrape(series);
    }

    /** Returns -1 for a series that is missing. */
    public long value(String name) {
        return (long) Double.parseDouble(series.getOrDefault(name, "-1"));
    }

    /** The sum over all labels. */
    public double sum(String name) {
        return series.entrySet().stream().filter(entry -> entry.getKey().startsWith(name + "{"))
            .mapToDouble(entry -> Double.parseDouble(entry.getValue())).sum();
    }

    long value(String name, TopicPartition of) {
        return value(name + "{partition=\"" + of.partition() + "\",topic=\"" + of.topic() + "\"}");
    }

    /** The offset after the newest committed metadata record that the node has. */
    long metadataEnd() {
        return value("kafka_server_raft_metrics_high_watermark");
    }

    boolean hasLog(TopicPartition partition) {
        return value("kafka_log_log_logendoffset", partition) >= 0;
    }

    boolean leads(TopicPartition partition) {
        return value("kafka_cluster_partition_replicascount", partition) > 0;
    }
}
