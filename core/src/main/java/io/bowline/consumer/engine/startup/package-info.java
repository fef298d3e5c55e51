// SPDX-License-Identifier: Apache-2.0
/** What a consumer refuses, warns of and logs when it starts. Not an API. */
@NullMarked
package io.bowline.consumer.engine.startup;

import org.jspecify.annotations.NullMarked;
