package io.tailrace.spring;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.function.UnaryOperator;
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

    /** A setting that is meant for a REST API must not drop zeros and empty values. The codecs, which do the same, are optional here. */
    private static JsonInclude.Value complete(JsonInclude.Value given) {
        UnaryOperator<Include> widen =
                rule -> rule == Include.NON_DEFAULT || rule == Include.NON_EMPTY ? Include.NON_NULL : rule;
        return given.withValueInclusion(widen.apply(given.getValueInclusion()))
                .withContentInclusion(widen.apply(given.getContentInclusion()));
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(JsonMapper.class)
    @ConditionalOnSingleCandidate(JsonMapper.class)
    static class Jackson3 {
        @Bean
        @ConditionalOnMissingBean
        PayloadWriter tailraceJackson3Writer(JsonMapper mapper) {
            return withAllValues(mapper)::writeValueAsString;
        }

        static JsonMapper withAllValues(JsonMapper mapper) {
            JsonInclude.Value given = mapper.serializationConfig().getDefaultPropertyInclusion();
            JsonInclude.Value complete = complete(given);
            return complete.equals(given)
                    ? mapper
                    : mapper.rebuild()
                            .changeDefaultPropertyInclusion(_ -> complete)
                            .build();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ObjectMapper.class)
    @ConditionalOnSingleCandidate(ObjectMapper.class)
    static class Jackson2 {
        @Bean
        @ConditionalOnMissingBean
        PayloadWriter tailraceJackson2Writer(ObjectMapper mapper) {
            return withAllValues(mapper)::writeValueAsString;
        }

        static ObjectMapper withAllValues(ObjectMapper mapper) {
            JsonInclude.Value given = mapper.getSerializationConfig().getDefaultPropertyInclusion();
            JsonInclude.Value complete = complete(given);
            try {
                return complete.equals(given) ? mapper : mapper.copy().setDefaultPropertyInclusion(complete);
            } catch (IllegalStateException subclassWithoutCopy) {
                return mapper;
            }
        }
    }
}
