package barnabas;

/** The brokers did not start, or have refused a request. */
public class KafkaException extends RuntimeException {
    private static final long serialVersionUID = 1;

    KafkaException(String message) {
        super(message);
    }

    KafkaException(String message, Throwable cause) {
        super(message, cause);
    }

    /** The condition of a wait does not hold in time. */
    public static final class Timeout extends KafkaException {
        private static final long serialVersionUID = 1;

        Timeout(String message) {
            super(message);
        }
    }
}
