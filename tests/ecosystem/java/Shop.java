package example;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.kafka.autoconfigure.KafkaProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.ShareKafkaListenerContainerFactory;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultShareConsumerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;

/** A Spring Boot application. Values that begin with "flaky" fail once, and values that begin with "bad" always fail. */
@SpringBootApplication
public class Shop {
    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }

    @Component
    static class Listeners {
        private final KafkaTemplate<String, String> kafka;
        private final Set<String> tried = ConcurrentHashMap.newKeySet();

        Listeners(KafkaTemplate<String, String> kafka) {
            this.kafka = kafka;
        }

        /** One transaction holds the invoice, the job and the order's offset. */
        @KafkaListener(id = "shop-orders", topics = "shop-orders")
        void order(String order) {
            kafka.send("shop-invoices", order, order);
            kafka.send("shop-parcels", order, order).join();
            work("ordered", order);
        }

        @RetryableTopic(attempts = "3", backOff = @BackOff(delay = 200, multiplier = 2))
        @KafkaListener(id = "shop-payments", topics = "shop-payments", containerFactory = "withoutTransactions")
        void pay(ConsumerRecord<String, String> payment) {
            work("paid", payment.value());
        }

        @KafkaListener(groupId = "shop-parcels", topics = "shop-parcels", containerFactory = "queues")
        void ship(ConsumerRecord<String, String> job) {
            work("shipped", job.value());
        }

        private void work(String step, String value) {
            if (value.startsWith("bad") || value.startsWith("flaky") && tried.add(step + value))
                throw new IllegalStateException(value + " is not " + step);
            System.out.println(step + " " + value);
        }
    }

    @Bean
    KafkaAdmin.NewTopics topics() {
        return new KafkaAdmin.NewTopics(TopicBuilder.name("shop-orders").partitions(3).build(),
                                        TopicBuilder.name("shop-invoices").partitions(3).build());
    }

    /** Spring's retry topics do not work in a container with transactions. */
    @Bean
    ConcurrentKafkaListenerContainerFactory<String, String> withoutTransactions(ConsumerFactory<String, String> consumers) {
        var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
        factory.setConsumerFactory(consumers);
        return factory;
    }

    @Bean
    ShareKafkaListenerContainerFactory<String, String> queues(KafkaProperties properties) {
        Map<String, Object> settings = properties.buildAdminProperties();  // only the addresses and the login
        settings.putAll(Map.of("share.acquire.mode", "record_limit", "max.poll.records", 1,
                               "key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class));
        var factory = new ShareKafkaListenerContainerFactory<String, String>(new DefaultShareConsumerFactory<>(settings));
        factory.setShareConsumerRecordRecoverer((job, error) -> AcknowledgeType.RELEASE);
        return factory;
    }

    @Bean
    Admin admin(KafkaProperties properties) {
        return Admin.create(properties.buildAdminProperties());
    }

    @Bean
    HealthIndicator brokers(Admin admin) {
        return () -> {
            try {
                var cluster = admin.describeCluster(new DescribeClusterOptions().timeoutMs(3000));
                return Health.up().withDetail("count", cluster.nodes().get().size()).build();
            } catch (Exception error) {
                return Health.down(error).build();
            }
        };
    }
}
