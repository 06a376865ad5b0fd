package barnabas;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** What the clients have done, oldest first, and the number of entries beyond the limit. */
public record Timeline(List<Entry> entries, long omitted) {
    /** A step of a client. The names of client, host, group and topic may be null. */
    public record Entry(Instant first, long count, String client, String host, String group, String topic, String kind,
            boolean isProblem, String text) {
        /** Returns a line, in which "!" marks a problem. */
        @Override
        public String toString() {
            String who = client != null ? client : host != null ? host : "a client";
            return "%tT.%<tL %s %s%s: %s%s".formatted(first.toEpochMilli(), isProblem ? "!" : " ", who,
                    group == null ? "" : ", group " + group, text, count > 1 ? " (" + count + " times)" : "");
        }
    }

    static Timeline of(Json answer) {
        return new Timeline(answer.list("data").stream()
                .map(one -> new Entry(Instant.ofEpochMilli(one.number("first_ms")), one.number("count"),
                        one.text("client_id"), one.text("host"), one.text("group_id"), one.text("topic_name"),
                        one.text("kind"), one.fields().get("is_problem").equals(true), one.text("text")))
                .toList(), answer.number("omitted_count"));
    }

    /** Returns a line for each entry. */
    @Override
    public String toString() {
        List<String> lines = new ArrayList<>(entries.stream().map(Entry::toString).toList());
        if (omitted > 0) lines.add(omitted + " more entries are left out.");
        return lines.isEmpty() ? "The timeline is empty." : String.join("\n", lines);
    }
}
