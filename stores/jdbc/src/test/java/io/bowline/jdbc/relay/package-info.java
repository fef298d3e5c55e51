// SPDX-License-Identifier: Apache-2.0
/** Tests of relays that send from an outbox in a database. */
@NullMarked
package io.bowline.jdbc.relay;

import org.jspecify.annotations.NullMarked;
