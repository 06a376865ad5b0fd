import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * Runs checks against the brokers whose addresses are its argument. A check is a public static method that takes a
 * Clients. Reads lines {@code CLASS METHOD}, and answers each with {@code PASSED} or {@code FAILED reason}.
 */
public final class Checks {
    private Checks() {}

    public static final class Failed extends RuntimeException {
        private static final long serialVersionUID = 1;

        Failed(String text) {
            super(text);
        }
    }

    public static void main(String[] arguments) throws Exception {
        for (String line; (line = Clients.INPUT.readLine()) != null;) {
            String[] words = line.split(" ");
            run(Class.forName(words[0]).getMethod(words[1], Clients.class), new Clients(arguments[0], words[1]));
        }
        System.exit(0);
    }

    private static void run(Method method, Clients clients) throws IllegalAccessException {
        Throwable problem = null;
        try (clients) {
            method.invoke(null, clients);
        } catch (InvocationTargetException wrapped) {
            problem = wrapped.getCause();
        }
        if (problem == null) {
            System.out.println("PASSED");
            return;
        }
        if (!(problem instanceof Failed)) problem.printStackTrace();
        StackTraceElement[] frames = problem.getStackTrace();
        String where = Arrays.stream(frames).filter(f -> f.getClassName().equals(method.getDeclaringClass().getName()))
            .findFirst().map(f -> " (line " + f.getLineNumber() + ")").orElse("");
        System.out.println("FAILED " + String.valueOf(problem).replace('\n', ' ') + where);
    }

    public static void equal(Object found, Object wanted, String what) {
        if (found instanceof List<?> left && wanted instanceof List<?> right && !left.equals(right)) {
            int at = 0;
            while (at < left.size() && at < right.size() && Objects.equals(left.get(at), right.get(at))) ++at;
            throw new Failed(what + ": " + right.size() + " expected, " + left.size() + " found; from " + at + " on "
                + shortened(right.subList(at, right.size())) + " against " + shortened(left.subList(at, left.size())));
        }
        if (!Objects.equals(found, wanted)) {
            throw new Failed(what + ": expected " + shortened(wanted) + ", found " + shortened(found));
        }
    }

    public static void isTrue(boolean condition, String what) {
        if (!condition) throw new Failed("not true: " + what);
    }

    private static String shortened(Object value) {
        String text = String.valueOf(value);
        return text.length() < 300 ? text : text.substring(0, 300) + "...";
    }

    public interface Action {
        void run() throws Exception;
    }

    public interface Condition {
        boolean holds() throws Exception;
    }

    /** Expects the action to fail with one of the exception types, directly or as a cause; returns the exception. */
    @SafeVarargs
    public static Throwable fails(String what, Action action, Class<? extends Throwable>... types) {
        try {
            action.run();
        } catch (Throwable failure) {
            for (Throwable one = failure; one != null; one = one.getCause()) {
                for (Class<? extends Throwable> type : types) {
                    if (type.isInstance(one)) return one;
                }
            }
            throw new Failed(what + ": expected " + Arrays.toString(types) + ", failed with " + failure + " caused by "
                + failure.getCause());
        }
        throw new Failed(what + ": expected " + Arrays.toString(types) + ", it went through");
    }

    /** Waits until the condition is true. */
    public static void eventually(String what, int seconds, Condition condition) throws Exception {
        long deadline = System.nanoTime() + seconds * 1_000_000_000L;
        while (!condition.holds()) {
            if (System.nanoTime() > deadline) throw new Failed("not within " + seconds + " s: " + what);
            Thread.sleep(20);
        }
    }
}
