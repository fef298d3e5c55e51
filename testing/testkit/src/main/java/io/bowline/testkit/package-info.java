// SPDX-License-Identifier: Apache-2.0
/** Conformance tests for transports and stores. */
@NullMarked
package io.bowline.testkit;

import org.jspecify.annotations.NullMarked;
