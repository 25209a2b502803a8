package io.tailrace.executor.handler;

import io.tailrace.executor.method.AnnotatedHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;

/** Finds the implementations that jars declare for {@link ServiceLoader}. */
final class Discovery {

    private Discovery() {}

    static void addTo(Handlers.Builder handlers, ClassLoader loader) {
        ServiceLoader.load(CommandHandler.class, loader).forEach(handlers::add);
        ServiceLoader.load(EventHandler.class, loader).forEach(handlers::add);
        MethodRegistrar.addAll(handlers, ServiceLoader.load(AnnotatedHandlers.class, loader));
        ServiceLoader.load(CommandInterceptor.class, loader).forEach(handlers::add);
        ServiceLoader.load(EventInterceptor.class, loader).forEach(handlers::add);
        ServiceLoader.load(RunInterceptor.class, loader).forEach(handlers::aroundRuns);
        ServiceLoader.load(Upcaster.class, loader).forEach(handlers::add);
    }

    static Optional<PayloadCodec> codec(ClassLoader loader) {
        List<PayloadCodec> codecs = new ArrayList<>();
        ServiceLoader.load(PayloadCodec.class, loader).forEach(codecs::add);
        if (codecs.size() > 1) {
            throw new IllegalArgumentException("both %s and %s are declared as PayloadCodec; keep one of them"
                    .formatted(MethodAdapter.describe(codecs.get(0)), MethodAdapter.describe(codecs.get(1))));
        }
        return codecs.stream().findFirst();
    }
}
