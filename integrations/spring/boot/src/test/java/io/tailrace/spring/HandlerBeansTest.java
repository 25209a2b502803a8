package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.executor.DeclaredSettings;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.executor.method.Retry;
import io.tailrace.runtime.config.ConfigFile;
import java.io.IOException;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.samples.petclinic.Clinic;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** What the start makes of beans with annotated methods. No test opens a connection. */
class HandlerBeansTest {
    private final ApplicationContextRunner runner = application(new DriverManagerDataSource());

    @EnableTransactionManagement
    static class Proxies {}

    static ApplicationContextRunner application(DataSource source) {
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(TailraceAutoConfiguration.class, TailraceHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> source)
                .withBean(
                        "main",
                        PlatformTransactionManager.class,
                        () -> new DataSourceTransactionManager(source),
                        bean -> bean.setPrimary(true))
                .withUserConfiguration(Proxies.class);
    }

    @Transactional(readOnly = true)
    static class Advised {
        @OnCommand(name = "reading")
        void reading() {}

        @OnCommand(name = "isolated")
        @Transactional(isolation = Isolation.SERIALIZABLE, timeout = 5, noRollbackFor = IOException.class)
        void isolated() {}

        @OnCommand(name = "apart")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void apart() {}

        @OnCommand(name = "elsewhere")
        @Transactional("other")
        void elsewhere() {}

        @OnCommand(name = "later")
        @Async
        void later() {}

        @OnCommand(name = "closed")
        @Transactional
        final void closed() {}

        @OnCommand(name = "mandatory", external = true)
        @Transactional(propagation = Propagation.MANDATORY)
        void mandatory() {}

        @OnCommand(name = "unresolved", rate = "${absent}")
        @Transactional
        void unresolved() {}

        @OnCommand(name = "fine")
        @Transactional(transactionManager = "main", propagation = Propagation.MANDATORY)
        void fine() {}

        @OnCommand(name = "external", external = true)
        @Transactional(isolation = Isolation.SERIALIZABLE)
        void external() {}
    }

    @Transactional
    @Qualifier("other")
    static class Qualified {
        @OnCommand(name = "qualified")
        void qualified() {}
    }

    @Transactional
    @Qualifier("no-manager")
    static class Labelled {
        @OnCommand(name = "labelled")
        void labelled() {}
    }

    @Transactional
    static class BehindInterface implements Runnable {
        @Override
        public void run() {}

        @OnCommand(name = "hidden")
        public void hidden() {}
    }

    static class Plain {
        @OnCommand(name = "plain", rate = "${rate:1/s}", retry = @Retry(maxAttempts = 2, onDeadLetter = "halt-key"))
        void plain() {}

        @OnEvent(
                subscription = "ledger",
                events = "sales.*",
                maxRunning = 2,
                workers = 3,
                from = "latest",
                retry = @Retry(base = "1s"))
        void sold() {}
    }

    @Test
    void refusesAllThatCannotHoldInOneMessage() {
        runner.withUserConfiguration(Advised.class, Qualified.class, Labelled.class, BehindInterface.class)
                .withBean(
                        "other",
                        PlatformTransactionManager.class,
                        () -> new DataSourceTransactionManager(new DriverManagerDataSource()))
                .withBean(Plain.class, Plain::new, bean -> bean.setScope("prototype"))
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .isInstanceOf(StartRefused.class)
                        .message()
                        .hasLineCount(11)
                        .containsPattern("Advised.reading.*readOnly")
                        .containsPattern("isolated.*SERIALIZABLE or a timeout or noRollbackFor")
                        .containsPattern("apart.*REQUIRES_NEW")
                        .containsPattern("elsewhere.*another transaction manager")
                        .containsPattern("qualified.*another transaction manager")
                        .containsPattern("later.*@Async")
                        .containsPattern("closed.*remove final")
                        .containsPattern("mandatory.*MANDATORY")
                        .containsPattern("unresolved.*absent")
                        .containsPattern("hidden.*proxy lacks")
                        .containsPattern("plain.*singleton"));
    }

    static class Scoped {
        @Bean
        @Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
        Plain plain() {
            return new Plain();
        }
    }

    static class Vague {
        @Bean
        Object plain() {
            return new Plain();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {Plain.class, Scoped.class, Vague.class})
    void declarationsReachTheConfiguration(Class<?> beans) {
        var file = ConfigFile.read(
                "test",
                "{namespace: a, source: {database: a, user: a}, kafka: {bootstrap-servers: 'unused.invalid:9092'}}");
        runner.withUserConfiguration(beans)
                .withPropertyValues("rate=7/m")
                .run(context -> assertThat(DeclaredSettings.apply(file, context.getBean(Handlers.class))
                                .limits())
                        .map(limit -> limit.name() + ": " + limit.describe())
                        .containsExactlyInAnyOrder("plain: rate 7/m", "ledger-sales-all: max-running 2"));
    }

    @Test
    void findsHandlersInAPackageThatBeginsLikeSprings() {
        runner.withBean(Clinic.Reminders.class)
                .run(context ->
                        assertThat(context.getBean(Handlers.class).names()).contains("remind"));
    }

    @Test
    void theEarlyCheckDoesNotTrustTheDeclaredTypesOfSuchAPackage() {
        new ApplicationContextRunner()
                .withUserConfiguration(Clinic.class, Clinic.Vague.class)
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> assertThat(new BeanClasses(context.getBeanFactory()).all())
                        .filteredOn(bean -> bean.name().equals("reminders"))
                        .map(BeanClasses.Entry::isCertain)
                        .containsExactly(false));
    }

    @Test
    void refusesABeanWhoseClassShowsTooLate() {
        runner.withUserConfiguration(Vague.class)
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> {
                    assertThat(context.getBean(Handlers.class).names()).isEmpty();
                    assertThatThrownBy(() -> context.getBean("plain"))
                            .rootCause()
                            .hasMessageContaining("Plain.plain() would never run");
                });
    }
}
