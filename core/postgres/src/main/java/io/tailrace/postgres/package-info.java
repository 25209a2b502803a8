/** Opens every PostgreSQL session of the product: login, TLS, driver properties and server settings. */
@NullMarked
package io.tailrace.postgres;

import org.jspecify.annotations.NullMarked;
