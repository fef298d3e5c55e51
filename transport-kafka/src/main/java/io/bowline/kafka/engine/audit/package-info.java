// SPDX-License-Identifier: Apache-2.0
/** The audit of a cluster's and a topic's settings. */
@NullMarked
package io.bowline.kafka.engine.audit;

import org.jspecify.annotations.NullMarked;
