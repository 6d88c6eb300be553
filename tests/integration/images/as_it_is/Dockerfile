FROM scratch
ADD root.tar /
ARG WORD
ENV WORD=$WORD
HEALTHCHECK --interval=3s CMD test -e /dev/shm/ready || touch /dev/shm/checked-early
CMD ["sh", "-c", "sleep 1; touch /dev/shm/ready; exec python3 /scripts/ids.py"]
