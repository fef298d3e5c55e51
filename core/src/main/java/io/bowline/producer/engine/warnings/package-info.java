// SPDX-License-Identifier: Apache-2.0
/** Warnings about direct sends that failed, or that a rollback cannot take back. */
@NullMarked
package io.bowline.producer.engine.warnings;

import org.jspecify.annotations.NullMarked;
