package io.tailrace.spring;

import io.tailrace.executor.webhook.WebhookHandler;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ResourceUtils;

/**
 * Prepares the JVM for webhooks before any bean can initialize its HTTP client. The settings apply to the whole JVM, so an
 * application without webhooks is left alone.
 */
final class WebhookInitializer implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    private static final ConfigurationPropertyName SUBSCRIPTIONS =
            ConfigurationPropertyName.of("tailrace.subscriptions");

    /** An event's name may contain the word too. */
    private static final Pattern SECTION = Pattern.compile("webhooks|webhook[\"']?\\s*:");

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        if (ClassUtils.isPresent("io.tailrace.executor.webhook.WebhookHandler", context.getClassLoader())
                && mentionsWebhooks(context)) {
            WebhookHandler.prepareJvm();
        }
    }

    /** The configuration cannot be read yet, because beans contribute to it. */
    static boolean mentionsWebhooks(ConfigurableApplicationContext context) {
        ConfigurationPropertyName section = ConfigurationPropertyName.of("tailrace.executor.webhooks");
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(context.getEnvironment())) {
            if (source.containsDescendantOf(section) == ConfigurationPropertyState.PRESENT
                    || (source instanceof IterableConfigurationPropertySource names
                            && names.stream().anyMatch(WebhookInitializer::isOfSubscriptionsWebhook))) {
                return true;
            }
        }
        try {
            String location = context.getEnvironment().getProperty("tailrace.config", "classpath:tailrace.yml");
            Resource file =
                    ResourceUtils.isUrl(location) ? context.getResource(location) : new FileSystemResource(location);
            return SECTION.matcher(file.getContentAsString(StandardCharsets.UTF_8))
                    .find();
        } catch (IOException | IllegalArgumentException _) {
            // The file is optional, and the start reports a wrong location.
            return false;
        }
    }

    /** An environment variable splits a subscription's name at its hyphens. */
    private static boolean isOfSubscriptionsWebhook(ConfigurationPropertyName name) {
        return SUBSCRIPTIONS.isAncestorOf(name)
                && IntStream.range(SUBSCRIPTIONS.getNumberOfElements() + 1, name.getNumberOfElements() - 1)
                        .anyMatch(i -> name.getElement(i, ConfigurationPropertyName.Form.UNIFORM)
                                .equals("webhook"));
    }
}
