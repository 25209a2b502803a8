/** Tests the ways to install, connect and monitor Tailrace, with the files that it ships for them. */
@NullMarked
package io.tailrace.system.deployment;

import org.jspecify.annotations.NullMarked;
