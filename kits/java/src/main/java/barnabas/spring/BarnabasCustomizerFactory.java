package barnabas.spring;

import barnabas.Config;
import barnabas.Kafka;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Implements {@link EmbeddedBarnabas}. Spring finds this class through {@code spring.factories}. */
final class BarnabasCustomizerFactory implements ContextCustomizerFactory {
    static final String BEAN = "barnabas";

    @Override
    public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
        EmbeddedBarnabas wanted = TestContextAnnotationUtils.findMergedAnnotation(test, EmbeddedBarnabas.class);
        return wanted == null ? null : new Customizer(wanted);
    }

    /** This is a part of the key of Spring's cache, so equal annotations share a context. */
    private record Customizer(EmbeddedBarnabas wanted) implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {
            if (context.getParent() != null && context.getParent().containsBean(BEAN)) return;
            Kafka kafka = Kafka.start(new Config().nodes(wanted.nodes())
                    .settings("num.partitions=" + wanted.partitions()).settings(wanted.settings())
                    .seed(Path.of(wanted.seed())).registry(wanted.registry()).image(wanted.image()));
            try {
                for (String topic : wanted.topics()) {
                    kafka.createTopic(context.getEnvironment().resolveRequiredPlaceholders(topic), -1, Map.of());
                }
            } catch (RuntimeException error) {
                kafka.close();
                throw error;
            }
            // Spring destroys the first bean last, so the application's clients close before the brokers do.
            var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
            beans.registerSingleton(BEAN, kafka);
            beans.registerDisposableBean(BEAN, kafka::close);
            Map<String, Object> properties = new HashMap<>();
            properties.put("spring.kafka.bootstrap-servers", kafka.bootstrapServers());
            properties.put("spring.embedded.kafka.brokers", kafka.bootstrapServers());
            if (wanted.registry()) {
                properties.put("spring.kafka.properties.schema.registry.url", kafka.schemaRegistry());
            }
            context.getEnvironment().getPropertySources().addFirst(new MapPropertySource(BEAN, properties));
        }
    }
}
