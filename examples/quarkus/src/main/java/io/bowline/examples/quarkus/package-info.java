// SPDX-License-Identifier: Apache-2.0
/** A shop in Quarkus: orders leave through an outbox, and are billed through an inbox. */
@NullMarked
package io.bowline.examples.quarkus;

import org.jspecify.annotations.NullMarked;
