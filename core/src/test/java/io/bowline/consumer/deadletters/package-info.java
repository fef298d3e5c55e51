// SPDX-License-Identifier: Apache-2.0
/** Tests of dead letters and parked keys. */
@NullMarked
package io.bowline.consumer.deadletters;

import org.jspecify.annotations.NullMarked;
