package io.tailrace.spring.events;

import io.tailrace.client.TailraceEvent;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;

/** Reads from a listener's class file what it calls, also through lambdas and other methods of its class. Not thread-safe. */
final class ListenerCode extends ClassVisitor {
    private static final Set<String> WRITERS =
            Set.of("io/tailrace/spring/TailraceTemplate", "io/tailrace/client/Outbox");

    private record Call(String owner, String name, String descriptor) {}

    private final String owner;
    private final Map<Call, List<Call>> byCaller = new HashMap<>();
    private final Set<Call> reached = new HashSet<>();

    private ListenerCode(String owner) {
        super(SpringAsmInfo.ASM_VERSION);
        this.owner = owner;
    }

    /** Whether the listener publishes to the outbox. One that creates another typed event answers, and does not forward. */
    static boolean forwards(Method listener, Class<?> event) {
        Class<?> type = listener.getDeclaringClass();
        var code = new ListenerCode(Type.getInternalName(type));
        try (InputStream file = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
            new ClassReader(file).accept(code, ClassReader.SKIP_DEBUG);
            code.reach(new Call(code.owner, listener.getName(), Type.getMethodDescriptor(listener)));
            return code.reached.stream()
                            .anyMatch(call -> WRITERS.contains(call.owner())
                                    && call.name().startsWith("publish"))
                    && code.reached.stream()
                            .map(call -> call.name().equals("<init>")
                                    ? Type.getObjectType(call.owner())
                                    : Type.getReturnType(call.descriptor()))
                            .map(made -> ClassUtils.resolveClassName(made.getClassName(), type.getClassLoader()))
                            .noneMatch(made -> made != event && made.isAnnotationPresent(TailraceEvent.class));
        } catch (IOException | RuntimeException unreadable) {
            return false;
        }
    }

    private void reach(Call call) {
        if (reached.add(call)) {
            byCaller.getOrDefault(call, List.of()).forEach(this::reach);
        }
    }

    @Override
    public MethodVisitor visitMethod(
            int access,
            String caller,
            String callerDescriptor,
            @Nullable String signature,
            String @Nullable [] exceptions) {
        List<Call> calls = new ArrayList<>();
        byCaller.put(new Call(owner, caller, callerDescriptor), calls);
        return new MethodVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public void visitMethodInsn(
                    int opcode, String target, String name, String descriptor, boolean isInterface) {
                calls.add(new Call(target, name, descriptor));
            }

            @Override
            public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
                for (Object argument : arguments) {
                    if (argument instanceof Handle lambda && lambda.getDesc().startsWith("(")) {
                        calls.add(new Call(lambda.getOwner(), lambda.getName(), lambda.getDesc()));
                    }
                }
            }
        };
    }
}
