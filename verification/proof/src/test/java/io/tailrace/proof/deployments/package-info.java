@NullMarked
package io.tailrace.proof.deployments;

import org.jspecify.annotations.NullMarked;
