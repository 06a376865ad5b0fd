package shop;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
        List<ContextCustomizerFactory> all = new ArrayList<>(super.getContextCustomizerFactories());
        List<ContextCustomizerFactory> brokers = all.stream()
                .filter(one -> one.getClass().getSimpleName().matches("(Barnabas|EmbeddedKafka).*")).toList();
        all.removeAll(brokers);
        // Spring keeps one factory of each class, so one lambda stands for both.
        all.add((test, given) -> new Timed(brokers.stream().map(one -> one.createContextCustomizer(test, given))
                .filter(Objects::nonNull).findFirst().orElseThrow()));
        return all;
    }

    private record Timed(ContextCustomizer broker) implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {
            var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
            long[] began = {System.nanoTime()};
            beans.registerDisposableBean("stopped", () -> note(began[0]));
            broker.customizeContext(context, merged);
            note(began[0]);
            beans.registerDisposableBean("stopping", () -> began[0] = System.nanoTime());
            // Spring destroys a dependent bean just before the broker, and a contained one just after it.
            String name = context.getBeanFactory().containsBean("barnabas") ? "barnabas" : "embeddedKafka";
            beans.registerDependentBean(name, "stopping");
            beans.registerContainedBean("stopped", name);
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
