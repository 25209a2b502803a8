package io.tailrace.spring;

import com.fasterxml.jackson.databind.ObjectMapper;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import tools.jackson.databind.json.JsonMapper;

/**
 * Spring configurations that serialize payloads to JSON with the application's Jackson 2 or 3 mapper. The first
 * imported configuration that finds one wins.
 */
final class PayloadWriterConfigurations {
    private PayloadWriterConfigurations() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(JsonMapper.class)
    @ConditionalOnSingleCandidate(JsonMapper.class)
    static class Jackson3 {
        @Bean
        @ConditionalOnMissingBean
        PayloadWriter tailraceJackson3Writer(JsonMapper mapper) {
            return mapper::writeValueAsString;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ObjectMapper.class)
    @ConditionalOnSingleCandidate(ObjectMapper.class)
    static class Jackson2 {
        @Bean
        @ConditionalOnMissingBean
        PayloadWriter tailraceJackson2Writer(ObjectMapper mapper) {
            return mapper::writeValueAsString;
        }
    }
}
