package suite;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.NetworkInterface;
import java.nio.charset.StandardCharsets;
import java.time.LocalTime;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.utils.Utils;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runner EVENTS CLASS#METHOD...: runs these tests, and appends a line of JSON to the file EVENTS when a class, a
 * method or one of its cases starts or ends. runs.py reads them, and enforces the time limit.
 */
public final class Runner implements TestExecutionListener {
    static volatile String testClass = "";
    private static final ObjectMapper JSON = new ObjectMapper();
    private final PrintStream log = System.err;
    private final PrintStream events;

    private Runner(PrintStream events) {
        this.events = events;
    }

    public static void main(String[] words) throws IOException {
        for (NetworkInterface device : Collections.list(NetworkInterface.getNetworkInterfaces())) {
            if (device.isUp() && !device.isLoopback()) {
                throw new IllegalStateException("these tests need a network with only loopback: " + device);
            }
        }
        List<String> methods = Arrays.asList(words).subList(1, words.length);
        testClass = methods.get(0).split("#")[0];
        PostDiscoveryFilter chosen = test -> FilterResult.includedIf(
            methods.contains(methodOf(test.getSource().orElse(null))));
        try (PrintStream events = new PrintStream(new FileOutputStream(words[0], true), true, StandardCharsets.UTF_8)) {
            LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
                .selectors(methods.stream().map(name -> name.split("#")[0]).distinct()
                    .map(DiscoverySelectors::selectClass).toList()).filters(chosen)
                .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true").build(),
                new Runner(events));
        } catch (RuntimeException | Error failure) {
            failure.printStackTrace();
        }
        Runtime.getRuntime().halt(0); // failed tests leave threads behind
    }

    private static String methodOf(TestSource source) {
        return source instanceof MethodSource method ? method.getClassName() + "#" + method.getMethodName() : "";
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        write(test, "started", "");
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        StringBuilder problem = new StringBuilder();
        for (String fault; (fault = Node.FAULTS.poll()) != null;) {
            problem.append(fault).append('\n');
        }
        boolean failed = result.getStatus() == TestExecutionResult.Status.FAILED || !problem.isEmpty();
        result.getThrowable().map(Utils::stackTrace).ifPresent(trace -> trace.lines()
            .filter(line -> !line.matches("\\s*(at (java\\.base/|org\\.junit\\.|scala\\.)|\\.\\.\\. ).*"))
            .forEach(line -> problem.append(line).append('\n')));
        boolean passed = test.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL;
        write(test, failed ? "failed" : passed ? "passed" : "ended", problem.toString());
    }

    private void write(TestIdentifier test, String event, String problem) {
        log.println(LocalTime.now() + " runner: " + event + " " + test.getDisplayName() + "\n" + problem);
        try {
            events.println(JSON.writeValueAsString(Map.of("method", methodOf(test.getSource().orElse(null)),
                "case", test.getDisplayName(), "event", event, "problem", problem)));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
