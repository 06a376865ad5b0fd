package barnabas.spring;

import barnabas.Kafka;
import java.time.Instant;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Adds the clients' timeline to a failure. Spring finds this class through {@code spring.factories}. */
final class TimelineListener implements TestExecutionListener {
    private static final String BEGAN = TimelineListener.class.getName();

    @Override
    public void beforeTestMethod(TestContext test) {
        test.setAttribute(BEGAN, Instant.now());
    }

    @Override
    public void afterTestMethod(TestContext test) {
        if (test.getTestException() instanceof Throwable failure && test.getAttribute(BEGAN) instanceof Instant began
                && test.hasApplicationContext()
                && test.getApplicationContext().containsBean(BarnabasCustomizerFactory.BEAN)) {
            test.getApplicationContext().getBean(BarnabasCustomizerFactory.BEAN, Kafka.class).explain(failure, began);
        }
    }
}
