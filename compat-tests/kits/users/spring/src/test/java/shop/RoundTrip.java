package shop;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;

/** A test that works with any broker. */
abstract class RoundTrip {
    @Autowired Billing billing;

    @Test
    void billsAnOrder() throws Exception {
        billing.billed.clear();
        billing.template.send("orders", getClass().getName());
        assertEquals(getClass().getName(), billing.billed.poll(60, SECONDS));
    }
}
