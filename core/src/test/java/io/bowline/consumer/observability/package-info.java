// SPDX-License-Identifier: Apache-2.0
/** Tests of a consumer's health, traces and log. */
@NullMarked
package io.bowline.consumer.observability;

import org.jspecify.annotations.NullMarked;
