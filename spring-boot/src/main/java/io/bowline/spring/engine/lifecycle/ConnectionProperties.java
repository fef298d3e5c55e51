// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Further properties of the connection to the broker.
 *
 * @param acceptBrokerChange Whether the relay and the listeners continue on this broker although
 *     their database has recorded another, whose messages are left behind. For test environments
 *     and for failovers to a mirrored cluster.
 */
@ConfigurationProperties("bowline")
public record ConnectionProperties(@DefaultValue("false") boolean acceptBrokerChange) {}
