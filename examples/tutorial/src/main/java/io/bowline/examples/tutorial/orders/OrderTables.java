// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.tutorial.orders;

import io.bowline.examples.tutorial.BowlineMigration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * Imports the migration apart from the application's class, so that a test slice without a database
 * leaves it out.
 */
@Configuration(proxyBeanMethods = false)
@Import(BowlineMigration.class)
final class OrderTables {}
