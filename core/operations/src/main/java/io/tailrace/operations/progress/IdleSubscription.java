package io.tailrace.operations.progress;

/** A subscription that has run, but that no executor runs now, with the counts of its unfinished inbox rows. */
public record IdleSubscription(String name, long pending, long dead) {}
