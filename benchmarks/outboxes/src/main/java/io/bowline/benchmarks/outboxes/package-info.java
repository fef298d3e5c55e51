// SPDX-License-Identifier: Apache-2.0
/** Outboxes of other libraries, compared with Bowline's. Their signatures use only JDK types. */
@NullMarked
package io.bowline.benchmarks.outboxes;

import org.jspecify.annotations.NullMarked;
