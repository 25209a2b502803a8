/** The verbs of {@code prove}, which run the proofs on servers of their own. The command line finds them as a service. */
@NullMarked
package io.tailrace.proof.verbs;

import org.jspecify.annotations.NullMarked;
