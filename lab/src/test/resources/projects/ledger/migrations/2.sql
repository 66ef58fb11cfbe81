insert into migration_runs values (2);
-- Long enough for a deploy that does not await it to replace the web server.
select pg_sleep(3);
alter table entrys add column author text;
