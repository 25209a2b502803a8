package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.CpuTimes;
import java.util.Locale;

/**
 * The CPU milliseconds that the JVM, PostgreSQL and the broker used during the console benchmark.
 *
 * @param jvm the console and the parts, with garbage collection and without the JIT compiler
 * @param compiler not part of the total, because it ends when the code is warm
 */
record ConsoleCpu(double jvm, double postgres, double broker, double compiler) {

    static ConsoleCpu now(GrowthProcess process) {
        CpuTimes times = CpuTimes.now(process.postmaster());
        long compiler = times.nanosByThread().getOrDefault("(compiler)", 0L);
        return new ConsoleCpu(
                        (double) (times.processNanos() - compiler),
                        (double) times.nanosByServer().getOrDefault("postgresql", 0L),
                        (double) times.nanosByServer().getOrDefault("broker", 0L),
                        (double) compiler)
                .per(1e6);
    }

    static String heading(String title) {
        return "%-44s%10s%12s%10s%10s%10s".formatted(title, "JVM", "PostgreSQL", "broker", "total", "(JIT)");
    }

    String line(String name) {
        return String.format(
                Locale.ROOT,
                "%-44s%,10.1f%,12.1f%,10.1f%,10.1f%,10.1f",
                name,
                jvm,
                postgres,
                broker,
                total(),
                compiler);
    }

    double total() {
        return jvm + postgres + broker;
    }

    ConsoleCpu plus(ConsoleCpu other) {
        return new ConsoleCpu(
                jvm + other.jvm, postgres + other.postgres, broker + other.broker, compiler + other.compiler);
    }

    ConsoleCpu minus(ConsoleCpu other) {
        return plus(other.per(-1));
    }

    ConsoleCpu per(double units) {
        return new ConsoleCpu(jvm / units, postgres / units, broker / units, compiler / units);
    }
}
