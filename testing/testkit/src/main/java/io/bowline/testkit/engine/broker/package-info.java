// SPDX-License-Identifier: Apache-2.0
/** The environment of a test on a broker: topics, members and sample messages. */
@NullMarked
package io.bowline.testkit.engine.broker;

import org.jspecify.annotations.NullMarked;
