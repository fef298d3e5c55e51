// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import org.hibernate.annotations.DynamicUpdate;
import org.springframework.data.domain.AbstractAggregateRoot;

/** A customer, whose row concurrent requests change. */
@Entity
@DynamicUpdate
class Customer extends AbstractAggregateRoot<Customer> {
  @Id String name = "";
  String address = "";
  int orders;

  void moveTo(String newAddress) {
    address = newAddress;
    registerEvent(new AddressChanged(name, newAddress));
  }
}
