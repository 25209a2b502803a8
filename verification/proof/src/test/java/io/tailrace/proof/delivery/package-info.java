@NullMarked
package io.tailrace.proof.delivery;

import org.jspecify.annotations.NullMarked;
