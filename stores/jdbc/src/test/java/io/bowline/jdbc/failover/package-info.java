// SPDX-License-Identifier: Apache-2.0
/** Tests of all stores when a connection, a node or a server is lost. */
@NullMarked
package io.bowline.jdbc.failover;

import org.jspecify.annotations.NullMarked;
