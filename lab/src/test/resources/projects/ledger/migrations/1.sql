create table migration_runs as select 1 as version;
