package org.springframework.samples.petclinic;

import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;

/** An application whose package begins as Spring's own do. */
@AutoConfigurationPackage
public class Clinic {
    @TailraceEvent("visits.booked")
    public record Booked(int step) {}

    public static class Reminders {
        @OnCommand(name = "remind")
        public void remind() {}

        @OnEvent(subscription = "ledger", events = "visits.*")
        public void booked() {}
    }

    /** Hides the class of its bean. */
    public static class Vague {
        @Bean
        Object reminders() {
            return new Reminders();
        }
    }

    public record Relay(ApplicationEventPublisher events) {
        @KafkaListener(topics = "visits")
        public void consume(Booked booked) {
            events.publishEvent(booked);
        }
    }

    public record Forwarder(JdbcTemplate jdbc) implements ApplicationListener<ApplicationEvent> {
        @Override
        public void onApplicationEvent(ApplicationEvent event) {
            if (event instanceof PayloadApplicationEvent<?> wrapper && wrapper.getPayload() instanceof Booked booked) {
                jdbc.update(
                        "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('visits.booked', json_build_object('step', ?))",
                        booked.step());
            }
        }
    }
}
