/**
 * Lets Flyway and Liquibase install and upgrade Tailrace's schema, in a build, a job or an application.
 *
 * <p>This package is for applications.
 *
 * <p>See docs/design/database.md for the design.
 */
@NullMarked
package io.tailrace.migrations;

import org.jspecify.annotations.NullMarked;
