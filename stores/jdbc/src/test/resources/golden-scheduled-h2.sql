-- Bowline's table for scheduled sends in H2. Each statement may be run again.
-- message_key is the beginning of the SHA-256 of outbox and message id. id is the order of insertion.
-- due_at and scheduled_at are in milliseconds since 1970, and are compared with the database's clock.
create table if not exists bowline_outbox_scheduled (
  message_key binary(16) not null,
  id bigint not null generated always as identity,
  outbox varchar(64) not null,
  lane integer not null,
  line_key binary(16) not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message_size integer not null,
  message binary large object not null,
  due_at bigint not null,
  scheduled_at bigint not null,
  primary key (message_key)
);

create index if not exists bowline_outbox_scheduled_due on bowline_outbox_scheduled (outbox, due_at, id);
