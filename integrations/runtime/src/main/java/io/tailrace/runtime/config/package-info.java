/** Reads the configuration from YAML or properties. */
@NullMarked
package io.tailrace.runtime.config;

import org.jspecify.annotations.NullMarked;
