--- # RocketMQ
bowline:
  properties:
    invisible: 10s
  listeners:
    billing:
      retry-store: { after: 100ms }
      circuit-breaker: { failures: 10, max-backoff: 10s }
