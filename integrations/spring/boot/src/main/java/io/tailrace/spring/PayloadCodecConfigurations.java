package io.tailrace.spring;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.payload.Jackson2Codec;
import io.tailrace.jackson3.Jackson3Codec;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import tools.jackson.databind.json.JsonMapper;

/**
 * Spring configurations that deserialize handlers' payloads with the application's Jackson 2 or 3 mapper. The first
 * imported configuration that finds one wins.
 */
final class PayloadCodecConfigurations {
    private PayloadCodecConfigurations() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({JsonMapper.class, Jackson3Codec.class})
    @ConditionalOnSingleCandidate(JsonMapper.class)
    static class Jackson3 {
        @Bean
        @ConditionalOnMissingBean(PayloadCodec.class)
        Jackson3Codec tailraceJackson3Codec(JsonMapper mapper) {
            return new Jackson3Codec(PayloadWriterConfigurations.Jackson3.withAllValues(mapper));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({ObjectMapper.class, Jackson2Codec.class})
    @ConditionalOnSingleCandidate(ObjectMapper.class)
    static class Jackson2 {
        @Bean
        @ConditionalOnMissingBean(PayloadCodec.class)
        Jackson2Codec tailraceJackson2Codec(ObjectMapper mapper) {
            return new Jackson2Codec(PayloadWriterConfigurations.Jackson2.withAllValues(mapper));
        }
    }
}
