// SPDX-License-Identifier: Apache-2.0
/**
 * Provides the facts of SQL databases to {@link io.bowline.repair.engine.Reconciliation}. Start
 * with {@link io.bowline.jdbc.engine.repair.JdbcRepair}.
 */
@NullMarked
package io.bowline.jdbc.engine.repair;

import org.jspecify.annotations.NullMarked;
