/**
 * The proof of deployments: seeded releases of an application and of its routes are rolled out, aborted and rolled back
 * under load. It uses only what users have: the embedded parts with their defaults, the client and the verbs.
 */
@NullMarked
package io.tailrace.proof.deployments;

import org.jspecify.annotations.NullMarked;
