--- # RocketMQ
bowline:
  properties:
    invisible: 10s
  listeners:
    billing:
      retry-store: { after: 100ms }
