// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Version;

/** A product, whose row the orders of all customers change. */
@Entity
class Product {
  @Id String name = "";
  @Version long version;
  int sold;
}
