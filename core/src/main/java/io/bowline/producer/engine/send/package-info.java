// SPDX-License-Identifier: Apache-2.0
/** A send and its outcome, with the settings and threads of its producer. Not an API. */
@NullMarked
package io.bowline.producer.engine.send;

import org.jspecify.annotations.NullMarked;
