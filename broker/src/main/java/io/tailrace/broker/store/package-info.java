/**
 * The byte layout of the router's stores, as far as other parts need it. The router writes it; operations read it from the changelogs.
 * A value starts with the version of its layout. Keys sort as their contents do. Stored bytes must stay readable across releases.
 */
@NullMarked
package io.tailrace.broker.store;

import org.jspecify.annotations.NullMarked;
