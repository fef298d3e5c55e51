// SPDX-License-Identifier: Apache-2.0
/** What a transaction manager leaves for later: the numbers of appends, and the isolation level. */
@NullMarked
package io.bowline.jdbc.engine.deferred;

import org.jspecify.annotations.NullMarked;
