// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import org.hibernate.annotations.DynamicUpdate;

/** A customer, whose row concurrent requests change. */
@Entity
@DynamicUpdate
class Customer {
  @Id String name = "";
  String address = "";
  int orders;
}
