/** Requests, responses and the HTML that all pages share, independent of any web server. */
@NullMarked
package io.tailrace.console.web;

import org.jspecify.annotations.NullMarked;
