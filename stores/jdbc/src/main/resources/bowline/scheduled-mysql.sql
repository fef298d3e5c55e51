-- Bowline's table for scheduled sends in MariaDB and MySQL. Each statement may be run again.
-- message_key is the beginning of the SHA-256 of outbox and message id. id is the order of insertion.
-- due_at and scheduled_at are in milliseconds since 1970, and are compared with the database's clock.
create table if not exists bowline_outbox_scheduled (
  message_key binary(16) not null,
  id bigint not null auto_increment,
  outbox varchar(64) character set ascii collate ascii_bin not null,
  lane integer not null,
  line_key binary(16) not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message_size integer not null,
  message longblob not null,
  due_at bigint not null,
  scheduled_at bigint not null,
  primary key (message_key),
  index bowline_outbox_scheduled_id (id),
  index bowline_outbox_scheduled_due (outbox, due_at, id)
) character set utf8mb4;
