-- The part of schema-postgresql.sql for message ids.
-- Each statement may be run again.

create table if not exists bowline_worker_lease (
  name varchar(64) not null,
  worker integer not null,
  owner varchar(64) not null,
  free_at bigint not null,
  used_up_to bigint not null,
  primary key (name, worker)
);

create table if not exists bowline_id_counter (
  name varchar(64) not null,
  last_number bigint not null,
  primary key (name)
);

create table if not exists bowline_id_high (
  high bigint not null generated always as identity,
  made_at timestamp not null,
  primary key (high)
);
