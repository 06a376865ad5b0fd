package barnabas;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A record to write. A key or value that is a byte array, a string or null is written as it is, and any other one as
 * JSON. With a subject, it is in the plain form of that subject's latest schema.
 */
public final class Message {
    private final Object value;
    private final List<Map<String, Object>> headers = new ArrayList<>();
    private Object key;
    private Integer partition;
    private String subject;
    private String keySubject;

    private Message(Object value) {
        this.value = value;
    }

    public static Message of(Object value) {
        return new Message(value);
    }

    public Message key(Object content) {
        key = content;
        return this;
    }

    /** Replaces the partition that the key's hash would choose. */
    public Message partition(int number) {
        partition = number;
        return this;
    }

    /** Adds a header, whose content is a byte array, a string or null. */
    public Message header(String name, Object content) {
        headers.add(content == null ? Map.of("name", name) : Map.of("name", name, "value", base64(content)));
        return this;
    }

    public Message subject(String name) {
        subject = name;
        return this;
    }

    public Message keySubject(String name) {
        keySubject = name;
        return this;
    }

    Map<String, Object> body() {
        Map<String, Object> body = new HashMap<>(Map.of("headers", headers));
        if (partition != null) body.put("partition_id", partition);
        if (key != null) body.put("key", content(key, keySubject));
        if (value != null) body.put("value", content(value, subject));
        return body;
    }

    private static Map<String, Object> content(Object data, String subject) {
        if (subject != null) return Map.of("subject", subject, "data", data, "plain", true);
        boolean isRaw = data instanceof String || data instanceof byte[];
        return isRaw ? Map.of("type", "BINARY", "data", base64(data)) : Map.of("type", "JSON", "data", data);
    }

    private static String base64(Object data) {
        return Base64.getEncoder().encodeToString(data instanceof byte[] raw ? raw : data.toString().getBytes(UTF_8));
    }
}
