// SPDX-License-Identifier: Apache-2.0
/** Tests of alarms on the backlog, and shedding. */
@NullMarked
package io.bowline.consumer.backlog;

import org.jspecify.annotations.NullMarked;
