package barnabas;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives brokers to the parameters of type {@link Kafka}. Each test gets its own, which its {@code @BeforeEach} and
 * {@code @AfterEach} methods share. If a {@code @BeforeAll} method or the constructor takes them, all tests of the
 * class share those, except a test that has this annotation itself. A failed test shows the clients' timeline.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(BarnabasExtension.class)
public @interface BarnabasTest {
    int nodes() default 1;

    /** Lists settings of a broker, such as {@code "num.partitions=3"}. */
    String[] settings() default {};

    /** Names a seed file or folder, relative to the working directory. */
    String seed() default "";

    /** Adds a schema registry. */
    boolean registry() default false;

    /** Runs the brokers in Docker. */
    String image() default "";
}
