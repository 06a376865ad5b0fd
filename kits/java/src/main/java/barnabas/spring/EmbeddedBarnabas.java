package barnabas.spring;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Takes the place of {@code @EmbeddedKafka} in a test with a Spring context. The brokers are the bean
 * {@link barnabas.Kafka}, and live as long as the context, so classes that share a cached context share them. Their
 * address is in {@code spring.kafka.bootstrap-servers} and {@code spring.embedded.kafka.brokers}. A failed test shows
 * the clients' timeline.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
public @interface EmbeddedBarnabas {
    /** Lists topics that exist before the application starts. */
    String[] topics() default {};

    /** Sets {@code num.partitions}, which also applies to {@link #topics}. */
    int partitions() default 1;

    int nodes() default 1;

    /** Lists settings of a broker, such as {@code "auto.create.topics.enable=false"}. */
    String[] settings() default {};

    /** Names a seed file or folder, relative to the working directory. */
    String seed() default "";

    /** Adds a schema registry, and puts its URL into {@code spring.kafka.properties.schema.registry.url}. */
    boolean registry() default false;

    /** Runs the brokers in Docker. */
    String image() default "";
}
