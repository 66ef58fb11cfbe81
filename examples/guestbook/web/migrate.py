"""Brings the database up to date. It runs before each new version of the guestbook starts."""

import os

import psycopg2  # type: ignore

with psycopg2.connect(os.environ["DATABASE_URL"]) as db, db.cursor() as cursor:
    cursor.execute("create table if not exists entries (id serial primary key, text text)")
