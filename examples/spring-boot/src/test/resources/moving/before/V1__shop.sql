create table orders (id integer primary key);
-- It has no key, so that a second invoice for an order shows.
create table invoice (order_id integer not null);
