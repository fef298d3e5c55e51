// SPDX-License-Identifier: Apache-2.0
/** The warning about direct sends that failed. */
@NullMarked
package io.bowline.producer.engine.warnings;

import org.jspecify.annotations.NullMarked;
