// SPDX-License-Identifier: Apache-2.0
/** Tests of declared events, and of how values and keys are sent and read. */
@NullMarked
package io.bowline.spring.event;

import org.jspecify.annotations.NullMarked;
