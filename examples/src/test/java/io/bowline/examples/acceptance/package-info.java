// SPDX-License-Identifier: Apache-2.0
/** One service and its operator go through the same day on each broker. */
@NullMarked
package io.bowline.examples.acceptance;

import org.jspecify.annotations.NullMarked;
