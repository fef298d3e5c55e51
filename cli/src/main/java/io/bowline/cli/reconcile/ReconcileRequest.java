// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import java.time.Instant;
import java.util.Optional;

/**
 * What the user has asked to compare in each group.
 *
 * @param groupFilters whether passed messages are expected
 * @param resendsPassed whether passed messages count among those to resend
 */
record ReconcileRequest(
    Optional<Instant> since,
    Optional<Instant> until,
    boolean groupFilters,
    boolean resendsPassed) {}
