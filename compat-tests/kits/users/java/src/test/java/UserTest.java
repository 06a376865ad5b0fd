import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import barnabas.BarnabasTest;
import barnabas.Kafka;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** See runners_test.py. */
@BarnabasTest
class UserTest {
    static int askFor(Kafka kafka, String topic) throws Exception {
        return new ProcessBuilder(System.getenv("CLIENT"), "topic", "consume", topic, "-b", kafka.bootstrapServers())
                .start().waitFor();
    }

    @Nested
    class Own {
        @BeforeEach
        void create(Kafka kafka) {
            kafka.createTopic("orders");
        }

        @RepeatedTest(2)
        @Execution(ExecutionMode.CONCURRENT)
        void parallel(Kafka kafka) throws Exception {
            assertEquals(0, kafka.produce("orders", "v").offset());
            assertNotEquals(0, askFor(kafka, "passing"));
        }
    }

    @Nested
    @BarnabasTest(seed = "seed.json")
    class Shared {
        static Kafka shared;

        @BeforeAll
        static void keep(Kafka kafka) {
            shared = kafka;
        }

        @RepeatedTest(2)
        void inTurn(Kafka kafka, RepetitionInfo repetition) {
            assertSame(shared, kafka);
            assertEquals(repetition.getCurrentRepetition(), kafka.produce("seeded", "v").offset());
        }

        @Test
        @BarnabasTest(nodes = 2)
        void ownOptions(Kafka kafka) {
            assertEquals(2, kafka.nodes().size());
        }
    }

    @Test
    @BarnabasTest(seed = "wrong.json")
    void wrongSeed(Kafka kafka) {
        kafka.waitRecords("orders", 1);
    }

    @Test
    void fails(Kafka kafka) throws Exception {
        assertEquals(0, askFor(kafka, "ordres"));
    }
}
