// SPDX-License-Identifier: Apache-2.0
/** Runs servers as child processes: their folders, class paths and readiness probes. */
@NullMarked
package io.bowline.testkit.engine.servers;

import org.jspecify.annotations.NullMarked;
