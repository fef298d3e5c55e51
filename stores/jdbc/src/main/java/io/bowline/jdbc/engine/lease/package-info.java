// SPDX-License-Identifier: Apache-2.0
/** The rows of leased worker ids, and how the owner of any lease is stored. */
@NullMarked
package io.bowline.jdbc.engine.lease;

import org.jspecify.annotations.NullMarked;
