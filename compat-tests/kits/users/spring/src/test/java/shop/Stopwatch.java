package shop;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.boot.test.context.SpringBootTestContextBootstrapper;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;

/** Appends the nanoseconds of each start and each stop of either broker to the file that STOPWATCH names. */
class Stopwatch extends SpringBootTestContextBootstrapper {
    @Override
    protected List<ContextCustomizerFactory> getContextCustomizerFactories() {
        return super.getContextCustomizerFactories().stream().map(Stopwatch::timed).toList();
    }

    private static ContextCustomizerFactory timed(ContextCustomizerFactory factory) {
        return (test, given) -> {
            ContextCustomizer made = factory.createContextCustomizer(test, given);
            boolean isBroker = factory.getClass().getSimpleName().matches("(Barnabas|EmbeddedKafka).*");
            return made != null && isBroker ? new Timed(made) : made;
        };
    }

    private record Timed(ContextCustomizer broker) implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {
            // Spring destroys beans in reverse order, so these two enclose the broker's stop.
            var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
            long[] began = {System.nanoTime()};
            beans.registerDisposableBean("stopped", () -> note(began[0]));
            broker.customizeContext(context, merged);
            note(began[0]);
            beans.registerDisposableBean("stopping", () -> began[0] = System.nanoTime());
        }

        private static void note(long began) {
            try {
                String line = System.nanoTime() - began + "\n";
                Files.writeString(Path.of(System.getenv("STOPWATCH")), line, CREATE, APPEND);
            } catch (IOException error) {
                throw new UncheckedIOException(error);
            }
        }
    }
}
