/**
 * Creates, upgrades and checks Tailrace's tables and functions, and the publication and slot that capture rows.
 *
 * <p>Tables are in versioned SQL files; functions, views and triggers are in repeatable files by topic. {@link
 * io.tailrace.schema.Migration} lists both. The previous release must keep working after every change. {@link
 * io.tailrace.schema.Schema} prints, applies and checks them. The order is tables, functions, publication, slot, source
 * row, grants, so that every row is captured.
 *
 * <p>Of this package, only the classes that the published Javadoc shows are for applications.
 *
 * <p>See docs/design/database.md for the design.
 */
@NullMarked
package io.tailrace.schema;

import org.jspecify.annotations.NullMarked;
