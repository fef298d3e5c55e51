// SPDX-License-Identifier: Apache-2.0
/** A proxy that causes network failures. */
@NullMarked
package io.bowline.testkit.faults;

import org.jspecify.annotations.NullMarked;
