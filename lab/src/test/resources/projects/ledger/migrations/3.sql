insert into migration_runs values (3);
alter table entries add column author text;
