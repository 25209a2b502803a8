package io.tailrace.spring.kafka;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Objects;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import tools.jackson.databind.json.JsonMapper;

/** Spring configurations that read payloads with the application's Jackson 3 or 2 mapper. The first imported that finds one wins. */
final class PayloadReaderConfigurations {
    private PayloadReaderConfigurations() {}

    /** Jackson returns null for the JSON {@code null}, which would skip the event. */
    private static PayloadReader refusingNull(PayloadReader mapper) {
        return (payload, type) -> Objects.requireNonNull(mapper.read(payload, type), "the payload is JSON null");
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(JsonMapper.class)
    @ConditionalOnSingleCandidate(JsonMapper.class)
    static class Jackson3 {
        @Bean
        @ConditionalOnMissingBean
        PayloadReader tailraceJackson3Reader(JsonMapper mapper) {
            return refusingNull(mapper::readValue);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ObjectMapper.class)
    @ConditionalOnSingleCandidate(ObjectMapper.class)
    static class Jackson2 {
        @Bean
        @ConditionalOnMissingBean
        PayloadReader tailraceJackson2Reader(ObjectMapper mapper) {
            return refusingNull(mapper::readValue);
        }
    }
}
