package io.tailrace.spring;

import io.tailrace.console.Console;
import io.tailrace.console.ConsoleOptions;
import io.tailrace.console.ConsoleServlet;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.DeclaredSettings;
import io.tailrace.executor.handler.Handlers;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Clock;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.web.csrf.CsrfToken;

/** Mounts the web console in a servlet application if {@code tailrace.console.enabled} is set. */
@AutoConfiguration
@ConditionalOnProperty(name = "tailrace.console.enabled", havingValue = "true")
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@EnableConfigurationProperties(TailraceProperties.class)
public class TailraceConsoleAutoConfiguration {

    @Bean
    @ConditionalOnMissingClass("io.tailrace.console.Console")
    @ConditionalOnProperty(name = "tailrace.enabled", matchIfMissing = true)
    Object tailraceConsoleLibraryCheck() {
        throw new StartRefused("tailrace.console.enabled needs the dependency io.tailrace:tailrace-console");
    }

    /** Adds what the handlers declare. The console does not need the executor's classes, so this hides them. */
    interface DeclaredConfig {
        TailraceConfig of(TailraceConfig config);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Handlers.class)
    @ConditionalOnProperty(name = "tailrace.enabled", matchIfMissing = true)
    static class HandlersConfiguration {
        @Bean
        DeclaredConfig tailraceConsoleDeclarations(ObjectProvider<Handlers> handlers) {
            return config -> DeclaredSettings.apply(config, handlers.getIfUnique(Handlers::none));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Console.class)
    @ConditionalOnProperty(name = "tailrace.enabled", matchIfMissing = true)
    static class ServletConfiguration {

        @Bean
        @ConditionalOnMissingBean
        Console tailraceConsole(ObjectProvider<TailraceConfig> configs, ObjectProvider<DeclaredConfig> declared) {
            TailraceConfig config = configs.getIfAvailable();
            if (config == null) {
                throw new StartRefused(
                        "tailrace.console.enabled needs a configuration: add io.tailrace:tailrace-runtime and a DataSource, or a TailraceConfig bean");
            }
            var options = new ConsoleOptions(
                    config.console().readOnly(), config.console().showPayloads());
            DeclaredConfig complete = declared.getIfAvailable();
            return new Console(complete == null ? config : complete.of(config), options, Clock.systemUTC());
        }

        @Bean
        ServletRegistrationBean<ConsoleServlet> tailraceConsoleServlet(Console console, TailraceProperties properties) {
            String path = properties.console().path();
            if (!path.matches("(/[\\w.~-]+)+/?")) {
                throw new StartRefused("tailrace.console.path must be a path such as /tailrace, is '" + path + "'");
            }
            var servlet = new ConsoleServlet(console, properties.console().role(), ServletConfiguration::csrfField);
            return new ServletRegistrationBean<>(servlet, path.replaceFirst("/?$", "/*"));
        }

        /** Loads no class of Spring Security unless its filter has set the attribute. */
        private static Map<String, String> csrfField(HttpServletRequest request) {
            Object attribute = request.getAttribute("org.springframework.security.web.csrf.CsrfToken");
            if (attribute == null) {
                return Map.of();
            }
            CsrfToken token = (CsrfToken) attribute;
            return Map.of(token.getParameterName(), token.getToken());
        }
    }
}
