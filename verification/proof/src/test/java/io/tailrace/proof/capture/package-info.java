@NullMarked
package io.tailrace.proof.capture;

import org.jspecify.annotations.NullMarked;
