// SPDX-License-Identifier: Apache-2.0
/** Tests of how all stores use pools, sessions and transactions. */
@NullMarked
package io.bowline.jdbc.connection;

import org.jspecify.annotations.NullMarked;
