package barnabas;

import java.util.List;
import java.util.Map;
import tools.jackson.jr.ob.JSON;

/** An object of a response. */
record Json(Map<String, Object> fields) {
    static Json parse(String text) {
        return new Json(text.isEmpty() ? Map.of() : JSON.std.mapFrom(text));
    }

    @SuppressWarnings("unchecked")
    private static Json of(Object parsed) {
        return new Json(parsed == null ? Map.of() : (Map<String, Object>) parsed);
    }

    /** Returns null for a missing field. */
    String text(String name) {
        return (String) fields.get(name);
    }

    long number(String name) {
        return ((Number) fields.get(name)).longValue();
    }

    /** Returns an empty object for a missing field. */
    Json object(String name) {
        return of(fields.get(name));
    }

    List<Json> list(String name) {
        return ((List<?>) fields.get(name)).stream().map(Json::of).toList();
    }
}
