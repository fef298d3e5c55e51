create table orders (id int primary key, customer text not null, mails int not null default 0);
