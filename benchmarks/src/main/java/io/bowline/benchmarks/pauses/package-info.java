// SPDX-License-Identifier: Apache-2.0
/** How long orders wait while the replicas of a service are replaced, killed or frozen. */
@NullMarked
package io.bowline.benchmarks.pauses;

import org.jspecify.annotations.NullMarked;
