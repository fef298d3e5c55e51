// SPDX-License-Identifier: Apache-2.0
/** Programs that each show one feature, and check their own result. */
@NullMarked
package io.bowline.examples.features;

import org.jspecify.annotations.NullMarked;
