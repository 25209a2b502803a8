package io.tailrace.executor.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.executor.endpoint.Endpoint;
import io.tailrace.executor.queue.SimulatedEndpoint.Channel;
import io.tailrace.executor.queue.SimulatedEndpoint.Jobs;
import io.tailrace.testkit.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the window against small and large servers. All times are simulated, in milliseconds. */
class EndpointWindowTest {

    private static final long TEN_MINUTES = 600_000;
    private static final long HOUR = 3_600_000;
    private static final Flow EVENTS = new Flow("sales.placed", null);

    private final Random random = new Random(TestSeed.get());
    private final List<SimulatedEndpoint> servers = new ArrayList<>();

    @AfterEach
    void close() {
        servers.forEach(SimulatedEndpoint::close);
    }

    @ParameterizedTest
    @CsvSource({"3, 10000", "30, 10000", "3, 600000"})
    void backlogLetsAVisitorOfThreeWorkersWaitForOneJob(int names, long timeout) {
        SimulatedEndpoint shop = server(3, timeout);
        shop.commands(shop.executor()).add(90, names, about(2_000));

        assertThat(shop.finish()).isLessThan(75_000);
        assertThat(shop.longestQueue).isLessThan(2_500);
    }

    @Test
    void jobsOfHalfAMinuteQueueBehindOnlyOneOther() {
        SimulatedEndpoint shop = server(3, TEN_MINUTES);
        shop.commands(shop.executor()).add(60, 1, about(40_000));
        shop.finish();

        assertThat(shop.longestQueue).isLessThan(45_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void executorsDoNotLengthenEachOthersQueues(int executors) {
        SimulatedEndpoint shop = server(3, TEN_MINUTES);
        IntStream.range(0, executors)
                .forEach(_ -> shop.commands(shop.executor()).add(3_000 / executors, 3, about(2_000)));
        shop.finish();

        assertThat(shop.longestRequest).isLessThan(10_500);
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 100})
    void quickRequestsDoNotOpenTheWindowForSlowOnes(int quick) {
        SimulatedEndpoint shop = server(3, 10_000);
        Endpoint executor = shop.executor();
        shop.finish(shop.subscription(executor).add(1_000, EVENTS, about(quick)));
        shop.commands(executor).add(90, 3, about(2_000));
        shop.finish();

        assertThat(shop.longestQueue).isLessThan(4_500);
    }

    @ParameterizedTest
    @CsvSource({"5, 5", "300, 300", "1900, 2100", "39000, 41000", "1000, 40000", "10, 4000"})
    void largeServerGetsNearlyAsMuchAsTheWorkersCanSend(int shortest, int longest) {
        LongSupplier work = () -> random.nextInt(shortest, longest + 1);
        SimulatedEndpoint large = server(200, TEN_MINUTES);
        large.commands(large.executor()).add(1_500, 3, work);
        long withAll24Workers = 1_500L * ((shortest + longest) / 2 + 4) / 24;

        assertThat(large.finish()).isLessThan(withAll24Workers * 14 / 10);
        assertThat(large.mostRunning).isEqualTo(24);
    }

    @Test
    void windowGrowsAgainAfterTheWorkHasBecomeSlower() {
        SimulatedEndpoint large = server(200, 10_000);
        Endpoint executor = large.executor();
        AtomicInteger sent = new AtomicInteger();
        large.commands(executor).add(600, 3, () -> sent.incrementAndGet() < 100 ? 1_000 : 5_000);
        large.finish();

        assertThat(executor.window()).isGreaterThanOrEqualTo(24);
    }

    @Test
    void answerThatOvertakesSlowOnesShowsThatTheyHaveNotQueued() {
        SimulatedEndpoint large = server(200, 10_000);
        Endpoint executor = large.executor();
        Channel commands = large.commands(executor);
        large.finish(commands.add(4, 1, () -> 1_000));
        AtomicInteger sent = new AtomicInteger();
        large.finish(commands.add(24, 1, () -> sent.incrementAndGet() % 4 == 0 ? 1_000 : 3_000 + 130L * sent.get()));

        assertThat(executor.window()).isGreaterThan(2);
    }

    @Test
    void jobsOfAnHourRunSideBySide() {
        SimulatedEndpoint large = server(200, 2 * HOUR);
        large.commands(large.executor()).add(8, 1, () -> HOUR);

        assertThat(large.finish()).isLessThan(HOUR + 200_000);
    }

    /** The rows that hang take the window first. */
    @ParameterizedTest
    @CsvSource({"report, 1, 20", "report, 1, 2000", "report, 50, 2000", "ship, 1, 20", "ship, 1, 2000"})
    void nameOrTenantThatHangsLeavesRoomForOthers(String hanging, int tenants, int work) {
        SimulatedEndpoint large = server(200, 10_000);
        Channel commands = large.commands(large.executor());
        IntStream.range(0, tenants)
                .forEach(each -> commands.add(100 / tenants, new Flow(hanging, "t" + each), () -> HOUR));
        large.pass(1_000);
        Jobs others = commands.add(10, new Flow("ship", "small"), about(work));

        assertThat(large.finish(others)).isLessThan(20_000 + 10L * work);
    }

    @Test
    void quickRequestsPassAFullWindow() {
        SimulatedEndpoint shop = server(3, TEN_MINUTES);
        Endpoint executor = shop.executor();
        Channel events = shop.subscription(executor);
        shop.finish(events.add(1, EVENTS, about(20)));
        shop.commands(executor).add(10, 1, about(30_000));
        shop.pass(100);

        assertThat(shop.finish(events.add(10, EVENTS, about(20)))).isLessThan(1_000);
    }

    @Test
    void channelsTakeTurns() {
        SimulatedEndpoint shop = server(1, TEN_MINUTES);
        Endpoint executor = shop.executor();
        Jobs commands = shop.commands(executor).add(200, 3, about(1_500));
        shop.pass(10_000);
        int before = commands.left;
        shop.finish(shop.subscription(executor).add(40, EVENTS, about(1_500)));

        assertThat(before - commands.left).isBetween(30, 50);
    }

    @Test
    void nameWithoutAFreeWorkerDoesNotUseUpItsChannelsTurn() {
        SimulatedEndpoint shop = server(9, 2 * HOUR);
        Endpoint executor = shop.executor();
        Channel commands = shop.commands(executor);
        commands.add(20, new Flow("export", null), () -> HOUR);
        shop.pass(TEN_MINUTES);
        shop.subscription(executor).add(400, EVENTS, about(1_500));
        shop.pass(10_000);

        assertThat(shop.finish(commands.add(10, new Flow("ship", null), about(1_500))))
                .isLessThan(60_000);
    }

    @Test
    void pausedBacklogStarvesNeitherItsChannelNorAnother() {
        SimulatedEndpoint shop = server(1, TEN_MINUTES);
        Endpoint executor = shop.executor();
        Jobs events = shop.subscription(executor).add(400, EVENTS, about(1_500));
        shop.pass(10_000);
        int before = events.left;
        Channel commands = shop.commands(executor);
        commands.add(3_000, new Flow("ship", "paused"), SimulatedEndpoint.NOT_SENT);

        assertThat(shop.finish(commands.add(10, new Flow("ship", "south"), about(1_500))))
                .isLessThan(90_000);
        assertThat(before - events.left).isGreaterThan(7);
    }

    @Test
    void timeoutsShrinkTheWindow() {
        SimulatedEndpoint large = server(200, 10_000);
        Endpoint executor = large.executor();
        Channel commands = large.commands(executor);
        large.finish(commands.add(200, 3, about(2_000)));
        assertThat(executor.window()).isGreaterThanOrEqualTo(24);

        large.finish(commands.add(200, 3, about(80_000)));
        assertThat(executor.window()).isEqualTo(2);
    }

    @Test
    void jobsThatOutlastTheTimeoutOpenTheWindowOfAnIdleServer() {
        SimulatedEndpoint large = server(200, 10_000);
        large.commands(large.executor()).add(48, 1, about(15_000));

        assertThat(large.finish()).isLessThan(180_000);
        assertThat(large.mostRunning).isEqualTo(8);
    }

    @Test
    void jobsThatOutlastTheTimeoutQueueBehindOnlyOneOtherAtThreeWorkers() {
        SimulatedEndpoint shop = server(3, 10_000);
        shop.commands(shop.executor()).add(90, 3, about(15_000));
        shop.finish();

        assertThat(shop.longestQueue).isLessThan(17_000);
    }

    @ParameterizedTest
    @CsvSource({"unknown, false", "job1, true", "job0, true"})
    void refusalsShrinkTheWindowOnlyForANameThatWasAcceptedRecently(String refused, boolean shrinks) {
        SimulatedEndpoint large = server(200, 10_000);
        Endpoint executor = large.executor();
        Channel commands = large.commands(executor);
        large.finish(commands.add(200, 3, about(2_000)));
        large.finish(commands.add(1, 1, about(2_000)));
        int before = executor.window();

        IntStream.range(0, 200).forEach(_ -> executor.begin("commands", refused).end(Endpoint.Outcome.BUSY));

        assertThat(before).isGreaterThan(2);
        assertThat(executor.window()).isEqualTo(shrinks ? 2 : before);
    }

    /** With eight names and jobs of 10 s, some names have not been accepted recently, so their refusals do not count. */
    @ParameterizedTest
    @CsvSource({"1, 1000, 600", "8, 1000, 600", "30, 1000, 600", "8, 10000, 1800", "1, 40000, 600"})
    void fullServerHasToRefuseFewRequests(int names, int work, int mostRefusals) {
        SimulatedEndpoint shop = server(4, TEN_MINUTES);
        shop.refusesWhenFull = true;
        shop.commands(shop.executor()).add(600, names, about(work));
        shop.finish();

        assertThat(shop.refusals).isBetween(1, mostRefusals);
    }

    /** The other name's successes must not excuse the refusals, whether it needs no worker or is only lucky. */
    @ParameterizedTest
    @CsvSource({"8, false, 5, 200", "1, false, 5, 1000", "1, false, 300, 1000", "1, true, 1000, 4000"})
    void fullServerRefusesFewRequestsAlthoughItAcceptsAnotherName(int names, boolean needsWorker, int work, int gap) {
        SimulatedEndpoint shop = server(4, TEN_MINUTES);
        shop.refusesWhenFull = true;
        Flow other = new Flow("other", null);
        shop.needsNoWorker = name -> !needsWorker && name.equals(other.name());
        Channel commands = shop.commands(shop.executor());
        shop.finish(commands.add(20, other, about(work)));
        Jobs backlog = commands.add(600, names, about(1_000));
        while (backlog.left > 0) {
            commands.add(1, other, about(work));
            shop.pass(gap);
        }

        assertThat(shop.refusals).isBetween(1, 600);
    }

    /** A throttled name looks like the full server above, so the manual advises a rate limit for it. */
    @ParameterizedTest
    @CsvSource({"200, 2, 6", "1100, 0.9, 1.2"})
    void throttledNameSlowsAnotherUnlessItKeepsToItsRate(int gap, double leastSlowdown, double mostSlowdown) {
        SimulatedEndpoint large = server(200, 10_000);
        large.isThrottled = "sms"::equals;
        Channel commands = large.commands(large.executor());
        Jobs mails = commands.add(1_000, new Flow("mail", null), about(1_000));
        long time = 0;
        for (; mails.left > 0; time += gap) {
            commands.add(1, new Flow("sms", null), about(1_000));
            large.pass(gap);
        }
        long withAll8Workers = 1_000 * 1_000 / 8;

        assertThat((double) time / withAll8Workers).isBetween(leastSlowdown, mostSlowdown);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void applicationThatIsDownLeavesTheWindowToAnotherAtItsAddress(boolean hasWorked) {
        SimulatedEndpoint ingress = server(200, 10_000);
        Channel commands = ingress.commands(ingress.executor());
        Flow mail = new Flow("mail", null);
        ingress.finish(commands.add(hasWorked ? 40 : 0, mail, about(1_000)));
        ingress.isDown = "mail"::equals;
        commands.add(50, mail, about(1_000));
        long withAll8Workers = 400 * 4_000 / 8;

        assertThat(ingress.finish(commands.add(400, new Flow("ship", null), about(4_000))))
                .isLessThan(withAll8Workers + 60_000);
    }

    @Test
    void serverThatGoesDownAfterItHasWorkedReturnsToTheSmallestWindow() {
        SimulatedEndpoint large = server(200, 10_000);
        Endpoint executor = large.executor();
        Channel commands = large.commands(executor);
        large.finish(commands.add(200, 3, about(2_000)));
        large.pass(HOUR);
        assertThat(executor.window()).isGreaterThanOrEqualTo(24);

        large.isDown = _ -> true;
        commands.add(200, 3, about(2_000));
        large.pass(60_000);
        assertThat(executor.window()).isEqualTo(2);

        large.isDown = _ -> false;
        large.finish();
        assertThat(executor.window()).isGreaterThanOrEqualTo(24);
    }

    private SimulatedEndpoint server(int workers, long timeout) {
        SimulatedEndpoint server = new SimulatedEndpoint(workers, timeout);
        servers.add(server);
        return server;
    }

    private LongSupplier about(long millis) {
        return () -> Math.round(millis * random.nextDouble(0.97, 1.03));
    }
}
