package io.tailrace.spring;

import javax.sql.DataSource;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;

/** Warns if the starter cannot choose a data source, because an application that only has handlers would not notice. */
@AutoConfiguration(after = TailraceAutoConfiguration.class)
@ConditionalOnProperty(name = "tailrace.enabled", matchIfMissing = true)
@ConditionalOnBean(DataSource.class)
@ConditionalOnMissingBean(TailraceTemplate.class)
class TailraceInactiveAutoConfiguration implements SmartInitializingSingleton {
    @Override
    public void afterSingletonsInstantiated() {
        System.getLogger(TailraceInactiveAutoConfiguration.class.getName())
                .log(
                        System.Logger.Level.WARNING,
                        "Tailrace is inactive, because there are several DataSources and none is primary. Mark one with @TailraceDataSource.");
    }
}
