package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import barnabas.Kafka;
import barnabas.KafkaException;
import barnabas.spring.EmbeddedBarnabas;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;

// These classes run in the order of their names, after the manual's BillingTest, whose context the first two share.

@SpringBootTest
@EmbeddedBarnabas(topics = {"orders", "orders-retry", "orders-dlt", "invoices"})
class CachedTest extends RoundTrip {
    static Kafka first;

    CachedTest(@Autowired Kafka kafka) {
        first = kafka;
        assertEquals(1, kafka.records("orders-dlt").size());
    }
}

@SpringBootTest
@EmbeddedBarnabas(topics = {"orders", "orders-retry", "orders-dlt", "invoices"})
@DirtiesContext
class DirtyingTest extends RoundTrip {
    @Test
    void fails(@Autowired Kafka kafka) {
        assertSame(CachedTest.first, kafka);
        kafka.produce("orders", "late");
        kafka.waitAllCaughtUp();
        assertEquals(0, kafka.records("invoices").size());
    }
}

@SpringBootTest(classes = Object.class)
@EmbeddedBarnabas(topics = "wide", partitions = 3)
class OtherTest {
    @Test
    void theBrokersOfAClosedContextHaveEnded(@Autowired Kafka kafka) {
        assertThrows(KafkaException.class, CachedTest.first::reset);
        assertEquals(2, kafka.produce("wide", barnabas.Message.of("v").partition(2)).partition());
    }
}

@SpringBootTest
@EmbeddedBarnabas(seed = "wrong.json")
class WrongSeedTest extends RoundTrip {}
