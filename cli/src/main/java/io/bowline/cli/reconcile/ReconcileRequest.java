// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import java.time.Instant;
import java.util.Optional;

/**
 * What the user has asked to compare.
 *
 * @param outbox the name under which the database has the outbox
 * @param groupFilters whether passed messages are expected
 * @param resendsPassed whether passed messages count among those to resend
 */
record ReconcileRequest(
    String topic,
    String group,
    String outbox,
    Optional<Instant> since,
    Optional<Instant> until,
    boolean groupFilters,
    boolean resendsPassed) {}
