-- The part of schema-mysql.sql for message ids.
-- Each statement may be run again.

create table if not exists bowline_worker_lease (
  name varchar(64) character set ascii collate ascii_bin not null,
  worker integer not null,
  owner varchar(64) character set ascii collate ascii_bin not null,
  free_at bigint not null,
  used_up_to bigint not null,
  primary key (name, worker)
) character set utf8mb4;

create table if not exists bowline_id_counter (
  name varchar(64) character set ascii collate ascii_bin not null,
  last_number bigint not null,
  primary key (name)
) character set utf8mb4;

create table if not exists bowline_id_high (
  high bigint not null auto_increment,
  made_at timestamp not null,
  primary key (high)
) character set utf8mb4;
