package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.DeclaredSettings;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.run.Channel;
import io.tailrace.runtime.Tailrace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Reports together all problems that can be found without Kafka, and fits the executor to the application's pool. */
record StartPreparation(Tailrace.Builder builder, Handlers handlers, boolean hasExecutor, ConfigLoader settings)
        implements Runnable {
    private static final System.Logger LOG = System.getLogger(StartPreparation.class.getName());
    private static final Duration NETWORK_MARGIN = Duration.ofSeconds(5);

    @Override
    public void run() {
        settings.warnOfUnused();
        List<String> problems = new ArrayList<>(builder.problems());
        if (hasExecutor && handlers.transactions().orElse(null) instanceof SpringTransactions transactions) {
            TailraceConfig config = effectiveConfig();
            collect(problems, () -> PoolCheck.run(config, handlers, transactions.dataSource()));
            if (HikariPools.isHikari(transactions.dataSource())) {
                collect(problems, () -> fitToPool(config, transactions));
            }
        }
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
    }

    private TailraceConfig effectiveConfig() {
        try {
            return DeclaredSettings.apply(builder.config(), handlers);
        } catch (StartRefused reportedByTheBuilder) {
            return builder.config();
        }
    }

    private void fitToPool(TailraceConfig config, SpringTransactions transactions) {
        int size = HikariPools.maximumSize(transactions.dataSource());
        PoolShare share = PoolShare.of(size, config, handlers, settings::isSet);
        LOG.log(
                System.Logger.Level.INFO,
                "Handlers use at most {0} of the {1} connections of the DataSource: workers={2}",
                share.connections(),
                size,
                share.workers());
        Duration timeout = Channel.transactionLimit(config.executor()).plus(NETWORK_MARGIN);
        builder.adjust(share::applyTo)
                .handlers(handlers.toBuilder()
                        .transactions(new BoundedTransactions(transactions, share, timeout))
                        .build());
    }

    private static void collect(List<String> problems, Runnable check) {
        try {
            check.run();
        } catch (StartRefused refused) {
            problems.add(String.valueOf(refused.getMessage()));
        }
    }
}
