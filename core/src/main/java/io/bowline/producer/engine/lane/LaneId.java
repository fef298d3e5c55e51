// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

/** A lane of a topic. */
record LaneId(String topic, int lane) {}
