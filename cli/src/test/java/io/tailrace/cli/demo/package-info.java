/** Tests of the demo's delivery verification. */
@NullMarked
package io.tailrace.cli.demo;

import org.jspecify.annotations.NullMarked;
