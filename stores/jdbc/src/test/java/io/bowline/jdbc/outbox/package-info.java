// SPDX-License-Identifier: Apache-2.0
/** Tests of the outbox: appends, reads and what it keeps. */
@NullMarked
package io.bowline.jdbc.outbox;

import org.jspecify.annotations.NullMarked;
