FROM debian:12
RUN apt-get update && apt-get install -y gunicorn mariadb-server python3-celery python3-django python3-mysqldb python3-redis redis-server
