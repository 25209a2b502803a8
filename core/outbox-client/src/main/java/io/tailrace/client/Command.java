package io.tailrace.client;

import io.tailrace.contract.name.RowName;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A background task that an application schedules and a handler runs later, with the origin of the caller. For example:
 * {@code Command.of("mail.send").json("{\"to\": 7}")}.
 *
 * <p>Immutable. {@link #toString} omits the payload and headers.
 */
public final class Command extends Row<Command> {

    /** A deduplication key, and the action to take if a pending command already has that key. */
    record Dedup(String key, OnDuplicate onDuplicate) {}

    /** Read by the SQL function {@code insert_on_dead}. */
    private static final String ON_DEAD = "tailrace.on-dead";

    private final RowName name;
    private final @Nullable Dedup dedup;
    private final OptionalInt maxAttempts;

    private Command(RowName name, @Nullable Dedup dedup, OptionalInt maxAttempts, Content content) {
        super(content);
        this.name = name;
        this.dedup = dedup;
        this.maxAttempts = maxAttempts;
    }

    /**
     * Creates a command without ordering key or payload.
     *
     * @param name {@code segment(.segment)*}, at most 200 characters, optionally ending in {@code .vN}
     */
    public static Command of(String name) {
        return new Command(
                TextValidator.checkName("command_name", name, RowName.command(name)),
                null,
                OptionalInt.empty(),
                Content.EMPTY);
    }

    /**
     * Sets the deduplication key. At most one command per key and tenant is pending at a time, or two with {@link
     * OnDuplicate#QUEUE}. Commands without a tenant count as one more tenant.
     *
     * @param dedupKey 1 to 512 characters
     * @param onDuplicate the action to take if a pending command already has this key
     */
    public Command dedup(String dedupKey, OnDuplicate onDuplicate) {
        Dedup changed =
                new Dedup(TextValidator.checkRequired("dedup_key", dedupKey, Content.MAX_KEY_LENGTH), onDuplicate);
        return new Command(name, changed, maxAttempts, content());
    }

    /**
     * Like {@link #dedup}, but one pending command serves all tenants. It runs with the tenant that has scheduled it.
     *
     * @param dedupKey at most 512 characters; it is stored with the prefix {@code tailrace.all:}
     */
    public Command dedupAcrossTenants(String dedupKey, OnDuplicate onDuplicate) {
        String key = "tailrace.all:" + TextValidator.checkRequired("dedup_key", dedupKey, Content.MAX_KEY_LENGTH);
        return new Command(name, new Dedup(key, onDuplicate), maxAttempts, content());
    }

    /**
     * Overrides the retry policy's limit of attempts before the command becomes a dead letter.
     *
     * @param attempts at least 1
     */
    public Command maxAttempts(int attempts) {
        if (attempts < 1) {
            throw new IllegalArgumentException("max_attempts is " + attempts + ", at least 1 is required");
        }
        return new Command(name, dedup, OptionalInt.of(attempts), content());
    }

    /**
     * Names a command that is inserted in the transaction in which this one becomes a dead letter. It gets this command's
     * origin, no ordering key, and a JSON payload with this command's {@code id}, {@code name}, {@code reason} and {@code
     * attempts}. A cancellation does not insert it.
     *
     * @param commandName as for {@link #of}; it is stored in the header {@code tailrace.on-dead}
     */
    public Command onDead(String commandName) {
        return header(
                ON_DEAD,
                TextValidator.checkName(ON_DEAD, commandName, RowName.command(commandName))
                        .text());
    }

    /** Like {@link #onDead(String)}, with the name of a type that has {@link TailraceCommand} and the payload's fields. */
    public Command onDead(Class<?> commandType) {
        return onDead(RowType.ofCommand(commandType).storedName());
    }

    RowName name() {
        return name;
    }

    @Nullable
    Dedup dedup() {
        return dedup;
    }

    OptionalInt maxAttempts() {
        return maxAttempts;
    }

    @Override
    Command with(Content changed) {
        return new Command(name, dedup, maxAttempts, changed);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Command command
                && name.equals(command.name)
                && Objects.equals(dedup, command.dedup)
                && maxAttempts.equals(command.maxAttempts)
                && content().equals(command.content());
    }

    @Override
    public int hashCode() {
        return name.hashCode() * 31 + content().hashCode();
    }

    @Override
    public String toString() {
        return "Command[" + name.text() + ", key=" + content().key() + "]";
    }
}
