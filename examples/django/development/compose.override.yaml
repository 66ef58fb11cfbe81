# The containers run the code of this directory, and the web server reloads it after each edit.
x-source: &source
  volumes: [".:/app"]
  environment:
    DEBUG: "1"

services:
  worker: *source
  beat: *source
  web:
    <<: *source
    command: python manage.py runserver 0.0.0.0:8000
