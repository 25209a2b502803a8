package io.tailrace.executor.method;

/** Lets {@link java.util.ServiceLoader} find a class with annotated methods. Only a handler jar needs it. */
public interface AnnotatedHandlers {}
