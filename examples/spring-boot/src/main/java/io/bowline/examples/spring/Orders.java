// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import io.bowline.spring.TransactionalOutbox;
import org.springframework.http.HttpStatus;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** The web API. Each request commits its change and the message that announces it together. */
@RestController
@RequestMapping("/customers/{name}")
@Transactional
class Orders {
  private final Customers customers;
  private final TransactionalOutbox outbox;

  Orders(Customers customers, TransactionalOutbox outbox) {
    this.customers = customers;
    this.outbox = outbox;
  }

  @PostMapping("/orders")
  OrderPlaced place(@PathVariable String name, @RequestParam String product) {
    customers.countOrder(name);
    OrderPlaced order = new OrderPlaced(name, findCustomer(name).orders, product);
    outbox.append(order);
    return order;
  }

  @PutMapping("/address")
  void changeAddress(@PathVariable String name, @RequestParam String address) {
    Customer customer = findCustomer(name);
    customer.moveTo(address);
    customers.save(customer); // publishes its event, which Bowline appends to the outbox
  }

  private Customer findCustomer(String name) {
    return customers
        .findById(name)
        .orElseThrow(() -> new ResponseStatusException(HttpStatus.NOT_FOUND));
  }
}
