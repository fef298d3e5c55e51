# The recommended production configuration, which docs/guides/going-to-production.md explains.
spring:
  application.name: shop
  datasource:
    url: ${DATABASE_ADDRESS} # with a socketTimeout
    hikari:
      maximum-pool-size: 30
      minimum-idle: 10
      connection-timeout: 3000
      validation-timeout: 1000
  flyway.locations: classpath:db/migration,classpath:bowline/tables/{vendor}
  jpa.open-in-view: false
bowline:
  address: ${BROKER_ADDRESS}
  topics:
    - { name: orders, lanes: 16, groups: [billing], dead-letters: orders.dead }
  outbox.name: shop
  listeners.billing.concurrency: 10
management:
  server.port: 9081 # no Service or Ingress may expose this port
  endpoints.web.exposure.include: health,prometheus
  endpoint.health:
    show-details: when-authorized
    roles: OPERATOR
    probes.enabled: true
    group.liveness: { include: "livenessState,bowline", show-details: never }
--- # Turn this on only together with a login, as in Logins.java.
management.endpoints.web.exposure.include: health,prometheus,bowline,threaddump
