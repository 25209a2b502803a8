package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.DisasterInstallation.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.Health;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.SteeredHandlers.Behaviour;
import io.tailrace.testkit.KafkaServer;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the page after the broker was replaced by an empty one, under load. The router keeps its state directory, in
 * which an event waits for a forbidden destination.
 */
@Tag("servers")
class KafkaLossTest {

    private EmbeddedBroker broker;
    private Databases databases;
    private DisasterInstallation installation;
    private DisasterWorkload workload;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        broker = startBroker(0);
        forbidStockEvents();
        databases = new Databases(directory, EmbeddedPostgres::builder);
        installation = new DisasterInstallation(directory, databases, "shop", broker.bootstrapServers());
        workload = installation.workload;
        installation.start();
        workload.startLoad();
        workload.writeStockEvent("waiting");
    }

    @AfterEach
    void stop() {
        installation.close();
        databases.close();
        broker.close();
    }

    @Test
    @Tag("long")
    void lossWhilePartsAreStopped() throws Exception {
        blockKeys("stopped", "retrying");
        workload.handlers.set("emitted", Behaviour.FAIL);
        workload.database.execute("SELECT tailrace.emit('sales.placed', 'emitted', '{\"n\":1}')");
        workload.write("emitted", 2);
        awaitUntil("both events wait", () -> countInInbox("ordering_key = 'emitted' AND place IS NOT NULL") == 2);
        installation.stop(PipelineStage.values());
        replaceBroker();
        workload.handlers.set("emitted", Behaviour.SUCCEED);

        Procedure page = recover();
        reconcile(page);
        giveUpLostEvent(page);
        finish("Kafka's data is lost", "stopped", "retrying");
    }

    /** The second loss takes the only record of the epoch in Kafka, while rows of that epoch wait. */
    @Test
    @Tag("long")
    void twoLossesWhilePartsRun() throws Exception {
        blockKeys("stopped-1", "doomed");
        replaceBroker();
        installation.awaitState(PipelineStage.ENGINE, Health.State.FAILED);
        awaitUntil(
                "the router is not ready",
                () -> !installation.health(PipelineStage.ROUTER).isReady());
        Procedure page = recover();
        discardRepublishedRow("doomed");
        reconcile(page);

        workload.awaitLoadHandled();
        blockKeys("stopped-2", "retrying");
        workload.stopLoad();
        replaceBroker();
        page = recover();
        workload.startLoad();
        reconcile(page);
        workload.handlers.set("stopped-1", Behaviour.SUCCEED);
        installation.replay("stopped-1");
        finish("Kafka's data is lost twice", "stopped-2", "retrying");
    }

    /** Leaves a dead row and a failing one in both channels, each with a row behind it. */
    private void blockKeys(String stopped, String retrying) throws Exception {
        workload.awaitLoadHandled();
        workload.handlers.set(stopped, Behaviour.REJECT);
        workload.handlers.set(retrying, Behaviour.FAIL);
        for (String key : List.of(stopped, retrying)) {
            workload.write(key, 1, 2);
            workload.awaitRows(key, 2, "place IS NOT NULL");
        }
        workload.awaitRows(stopped, 1, "announced_at IS NOT NULL");
        workload.schedule(retrying + "-later", 3);
    }

    /** Takes the steps up to the start of the parts. */
    private Procedure recover() throws Exception {
        Procedure page = new Procedure("Kafka's data is lost");
        page.step();
        installation.stop(PipelineStage.values());
        assertThat(installation.run(page.command(), 1)).contains(page.report());
        assertThat(installation.engineRefusal()).contains(page.report());
        page.step();
        assertThat(installation.run(page.command())).contains("0 records in the raw topic");
        installation.run(page.command());
        page.step();
        installation.start();
        return page;
    }

    private void reconcile(Procedure page) throws Exception {
        page.step();
        installation.run(page.command());
        page.step();
        page.end();
    }

    /** The script must cancel the event of {@code emit}, and none of those that wait, fail or are dead. */
    private void giveUpLostEvent(Procedure page) throws Exception {
        workload.awaitLoadHandled();
        assertThat(workload.effects(DisasterWorkload.BILLING)).doesNotContain("emitted/2");

        // verify does not judge a row while its records may be on their way. One try can take minutes on a busy
        // machine.
        for (int tries = 0; tries < 10 && countInInbox("status = 'CANCELLED'") == 0; tries++) {
            installation.runScript(page.script());
        }

        assertThat(countInInbox("status = 'CANCELLED'")).isOne();
        workload.awaitHandled("emitted", 2);
    }

    private long countInInbox(String condition) throws SQLException {
        return workload.database.number("SELECT count(*) FROM tailrace.delivery WHERE " + condition);
    }

    /** The event has a new offset in the raw topic, and its old place in the inbox. */
    private void discardRepublishedRow(String key) throws Exception {
        workload.handlers.set(key, Behaviour.REJECT);
        installation.awaitDeadLetters(key);
        workload.handlers.set(key, Behaviour.SUCCEED);
        installation.run("tailrace dlq discard --key " + key + " --why test");
        workload.awaitHandled(key, 2);
    }

    private void finish(String title, String stopped, String retrying) throws Exception {
        workload.write(stopped, 3);
        workload.write(retrying, 3);
        workload.awaitLoadHandled();
        workload.stopLoad();
        workload.awaitRows(stopped, 3, "status <> 'COMPLETED' AND place IS NOT NULL");
        workload.handlers.set(stopped, Behaviour.SUCCEED);
        workload.handlers.set(retrying, Behaviour.SUCCEED);
        installation.replay(stopped);
        // A second copy of the waiting event would arrive before this one.
        workload.database.execute(
                "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('stock.moved', 'waiting', '{\"n\":2}')");
        try (Admin admin = admin()) {
            awaitUntil(
                    "the destination exists",
                    () -> admin.listTopics().names().get().contains("shop.events.stock"));
        }

        Outcome outcome = Outcome.await(title, installation, "sales", "stock");
        outcome.destinations().assertClean();
        outcome.subscription().assertClean();
        outcome.commands().assertClean();
        assertThat(outcome.openCommands()).isZero();
        for (String channel : DisasterWorkload.CHANNELS) {
            assertThat(installation.deadLetters(channel)).isEmpty();
        }
    }

    private void replaceBroker() {
        int port = broker.port();
        broker.close();
        broker = startBroker(port);
    }

    private static EmbeddedBroker startBroker(int port) {
        return EmbeddedBroker.builder()
                .port(port)
                .setting("authorizer.class.name", KafkaServer.AUTHORIZER)
                .setting("allow.everyone.if.no.acl.found", "true")
                .start();
    }

    private void forbidStockEvents() throws Exception {
        ResourcePattern topic = new ResourcePattern(ResourceType.TOPIC, "shop.events.stock", PatternType.LITERAL);
        try (Admin admin = admin()) {
            admin.createTopics(List.of(new NewTopic(topic.name(), 1, (short) 1)))
                    .all()
                    .get();
            admin.createAcls(List.of(
                            new AclBinding(
                                    topic,
                                    new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW)),
                            new AclBinding(
                                    topic,
                                    new AccessControlEntry("User:*", "*", AclOperation.WRITE, AclPermissionType.DENY))))
                    .all()
                    .get();
        }
    }

    private Admin admin() {
        return Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()));
    }
}
