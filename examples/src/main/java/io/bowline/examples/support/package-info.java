// SPDX-License-Identifier: Apache-2.0
/** What the harness and the programs for single features share. */
@NullMarked
package io.bowline.examples.support;

import org.jspecify.annotations.NullMarked;
