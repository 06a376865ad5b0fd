package shop;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;

/** The application turns orders into invoices. An order that has the word "unpaid" ends as a dead letter. */
@SpringBootApplication
@EnableScheduling
class Billing {
    final BlockingQueue<String> billed = new LinkedBlockingQueue<>();
    @Autowired KafkaTemplate<String, String> template;

    @RetryableTopic(attempts = "2", backOff = @BackOff(delay = 1500), autoCreateTopics = "false")
    @KafkaListener(topics = "orders", groupId = "billing")
    void bill(String order) {
        if (order.contains("unpaid")) throw new IllegalStateException("The order is not paid.");
        template.send("invoices", order).join();
        billed.add(order);
    }
}
