FROM debian:bookworm-slim
RUN apt-get update \
 && apt-get install -y --no-install-recommends python3-psycopg2 \
 && rm -rf /var/lib/apt/lists/*
COPY ledger.py /usr/local/bin/
USER nobody
CMD ["python3", "-u", "/usr/local/bin/ledger.py"]
