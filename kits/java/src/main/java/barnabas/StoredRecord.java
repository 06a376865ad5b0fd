package barnabas;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.Base64;
import java.util.List;

/** A record of a topic. Its key, its value and the value of a header may be null. */
public record StoredRecord(int partition, long offset, Instant timestamp, byte[] key, byte[] value,
        List<Header> headers) {
    public record Header(String name, byte[] value) {}

    /** Returns the key as UTF-8, or null. */
    public String keyText() {
        return key == null ? null : new String(key, UTF_8);
    }

    /** Returns the value as UTF-8, or null. */
    public String valueText() {
        return value == null ? null : new String(value, UTF_8);
    }

    @Override
    public String toString() {
        return "partition %d, offset %d, key %s, value %s".formatted(partition, offset, keyText(), valueText());
    }

    static StoredRecord of(Json listed) {
        return new StoredRecord((int) listed.number("partition_id"), listed.number("offset"),
                Instant.parse(listed.text("timestamp")), bytes(listed, "key"), bytes(listed, "value"),
                listed.list("headers").stream().map(one -> new Header(one.text("name"), bytes(one, "value"))).toList());
    }

    private static byte[] bytes(Json listed, String part) {
        if (listed.object(part + "_schema").text("error") instanceof String reason) {
            throw new KafkaException("The record at offset %d of partition %d has another format. %s"
                    .formatted(listed.number("offset"), listed.number("partition_id"), reason));
        }
        if (!(listed.text(part) instanceof String content)) return null;
        boolean isEncoded = listed.text(part + "_format").equals("base64");
        return isEncoded ? Base64.getDecoder().decode(content) : content.getBytes(UTF_8);
    }
}
