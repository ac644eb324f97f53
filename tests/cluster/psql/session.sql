-- What people type into psql. psql_test compares what it says with session.out.
create table customer (id serial primary key, name varchar(40) not null unique, since date default '2026-01-31');
create table orders (
  id bigint primary key,
  customer integer not null references customer (id),
  amount numeric(10,2) check (amount >= 0),
  note text default 'none'
);
create index orders_by_customer on orders (customer);
create view spent as select c.name, sum(o.amount) as total from customer c join orders o on o.customer = c.id group by c.name;

\d
\dt
\di
\dv
\d customer
\d orders
\d missing

insert into customer (name) values ('ann'), ('bob') returning id, name;
\copy orders (id, customer, amount) from stdin with (format csv)
1,1,10.50
2,2,7.25
3,1,0.25
\.
\copy (select id, amount from orders order by id) to stdout with (format csv, header)
select * from spent order by name;
select id, note, customer = 1 as anns from orders where amount > 1 order by id;
\x on
select * from orders where id = 2;
\x off

-- What goes wrong is said, and the session goes on.
\set VERBOSITY verbose
selec 1;
select nme from customer;
insert into customer (name) values ('ann');
insert into customer (name) values (null);
insert into orders (id, customer, amount) values (4, 1, -1);
\set VERBOSITY default
insert into orders (id, customer, amount) values (4, 99, 1);

begin;
update orders set amount = amount * 2;
savepoint before;
delete from orders;
select count(*) from orders;
rollback to before;
select count(*), sum(amount) from orders;
select missing from orders;
select 1;
commit;
select sum(amount) from orders;

\set who '\'bob\''
select id from customer where name = :who \gset found_
\echo bob is :found_id
prepare by_name as select id from customer where name = $1;
select 'drop view spent'
\gexec
drop table orders, customer;
\dt
