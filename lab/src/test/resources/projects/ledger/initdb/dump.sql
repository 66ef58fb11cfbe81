-- Outlasts the health check (3 s) and the grace period of a stop (5 s) together.
create table entries (id serial primary key, text text);
insert into entries (text) values ('imported first');
select pg_sleep(12);
insert into entries (text) values ('imported last');
