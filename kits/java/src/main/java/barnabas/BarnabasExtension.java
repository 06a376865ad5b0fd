package barnabas;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link BarnabasTest}. JUnit closes the brokers together with the store that has them. */
final class BarnabasExtension implements ParameterResolver, BeforeEachCallback, AfterEachCallback {
    /** JUnit before 5.13 closes only this interface, and later versions close an {@link AutoCloseable}. */
    @SuppressWarnings("deprecation")
    private record Running(Kafka kafka) implements AutoCloseable, ExtensionContext.Store.CloseableResource {
        @Override
        public void close() {
            kafka.close();
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Kafka.class;
    }

    @Override
    public Kafka resolveParameter(ParameterContext parameter, ExtensionContext context) {
        ExtensionContext owner = owner(context);
        synchronized (context) { // Parallel tests construct their instances in the context of their class.
            Running running = running(context);
            if (running == null) {
                BarnabasTest wanted = annotation(owner).orElseThrow();
                running = new Running(Kafka.start(new Config().nodes(wanted.nodes()).settings(wanted.settings())
                        .seed(Path.of(wanted.seed())).registry(wanted.registry()).image(wanted.image())));
                store(context).put(owner.getUniqueId(), running);
            }
            return running.kafka();
        }
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        store(context).put(Instant.class, Instant.now());
    }

    @Override
    public void afterEach(ExtensionContext context) {
        if (running(context) instanceof Running(Kafka kafka)
                && store(context).get(Instant.class) instanceof Instant began) {
            context.getExecutionException().ifPresent(failure -> kafka.explain(failure, began));
        }
    }

    private static ExtensionContext.Store store(ExtensionContext context) {
        return context.getStore(ExtensionContext.Namespace.create(BarnabasExtension.class));
    }

    /** A store also finds the values of the stores around it, so the key names the annotation that applies. */
    private static Running running(ExtensionContext context) {
        return store(context).get(owner(context).getUniqueId(), Running.class);
    }

    /** Returns the nearest method or class that has the annotation. */
    private static ExtensionContext owner(ExtensionContext context) {
        return annotation(context).isPresent() ? context : owner(context.getParent().orElseThrow());
    }

    private static Optional<BarnabasTest> annotation(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getElement(), BarnabasTest.class);
    }
}
