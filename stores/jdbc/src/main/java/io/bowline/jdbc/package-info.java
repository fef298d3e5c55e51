// SPDX-License-Identifier: Apache-2.0
/** Inbox, outbox, locks and other stores in a database, by JDBC. */
@NullMarked
package io.bowline.jdbc;

import org.jspecify.annotations.NullMarked;
