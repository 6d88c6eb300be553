FROM debian:12
RUN apt-get update && apt-get install -y nginx-light postgresql python3-psycopg2 python3-redis redis-server
