/** Tools with which tests, proofs and benchmarks drive servers and child JVMs. They share no code with the product that they observe. */
@NullMarked
package io.tailrace.localservers.harness;

import org.jspecify.annotations.NullMarked;
