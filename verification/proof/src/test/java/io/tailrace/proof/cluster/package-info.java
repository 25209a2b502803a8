@NullMarked
package io.tailrace.proof.cluster;

import org.jspecify.annotations.NullMarked;
