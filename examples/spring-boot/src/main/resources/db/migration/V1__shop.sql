create table customer (name varchar(100) primary key, address varchar(200) not null, orders integer not null);
create table product (name varchar(100) primary key, version bigint not null, sold integer not null);
create table invoice (id bigint primary key, customer varchar(100) not null, order_number integer not null);
create sequence invoice_id;

insert into customer values ('anna', '', 0), ('ben', '', 0), ('cleo', '', 0), ('dan', '', 0), ('eva', '', 0), ('finn', '', 0), ('gus', '', 0), ('hana', '', 0);
insert into product values ('espresso', 0, 0), ('filter', 0, 0);
