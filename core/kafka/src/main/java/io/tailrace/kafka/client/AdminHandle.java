package io.tailrace.kafka.client;

import io.tailrace.contract.config.KafkaConfig;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.clients.admin.AbstractOptions;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * One caller's handle of the {@linkplain SharedKafka shared} admin client. It applies that caller's limit for calls, and
 * its close leaves the client to the others. Thread-safe.
 */
final class AdminHandle implements InvocationHandler {

    /** The calls that are pending at the last close may be those that other callers have given up. */
    private static final Duration MAX_CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private final Shared<SharedKafka> share;

    /** Zero for the client's own limit. */
    private final int timeoutMillis;

    private AdminHandle(Shared<SharedKafka> share, KafkaConfig kafka) {
        this.share = share;
        this.timeoutMillis = (int) Math.min(
                Integer.MAX_VALUE,
                ClientSettings.callTimeout(kafka, Duration.ZERO).toMillis());
    }

    /** Returns a proxy, because the methods of {@link Admin} differ between Kafka's releases. */
    static Admin of(Shared<SharedKafka> share, KafkaConfig kafka) {
        return (Admin) Proxy.newProxyInstance(
                Admin.class.getClassLoader(), new Class<?>[] {Admin.class}, new AdminHandle(share, kafka));
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] given) throws Throwable {
        Object[] arguments = given == null ? new Object[0] : given;
        if (method.isDefault()) {
            // The short forms create their options, and come back here.
            return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        if (method.getDeclaringClass() == Object.class) {
            return method.getName().equals("equals") ? proxy == arguments[0] : method.invoke(this, arguments);
        }
        if (method.getName().equals("close")) {
            share.close(Collections.min(List.of((Duration) arguments[0], MAX_CLOSE_TIMEOUT)));
            return null;
        }
        for (Object argument : arguments) {
            if (argument instanceof AbstractOptions<?> options) {
                prepareCall(options);
            }
        }
        try {
            return method.invoke(share.get().admin(), arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    /** Only the methods with options reach a broker. Kafka Streams calls the others, about metrics, also after the close. */
    private void prepareCall(AbstractOptions<?> options) {
        if (share.isReleased()) {
            throw new KafkaException("the admin client is closed");
        }
        if (timeoutMillis > 0 && options.timeoutMs() == null) {
            options.timeoutMs(timeoutMillis);
        }
    }
}
