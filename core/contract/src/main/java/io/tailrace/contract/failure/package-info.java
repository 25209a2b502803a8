/** The failure classification that all parts share: transient, needing an operator, or caused by a row. */
@NullMarked
package io.tailrace.contract.failure;

import org.jspecify.annotations.NullMarked;
