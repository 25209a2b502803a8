package io.tailrace.spring;

import javax.sql.DataSource;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * The application's database that holds Tailrace's tables. A bean of this type replaces the default choice.
 *
 * @param transactionManager must manage the transactions of the data source
 */
public record TailraceDatabase(DataSource dataSource, PlatformTransactionManager transactionManager) {}
