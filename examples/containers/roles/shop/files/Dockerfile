ARG BASE
FROM $BASE
COPY shop.py /
RUN ["/usr/bin/python3.11", "-m", "py_compile", "/shop.py"]
ENTRYPOINT ["/usr/bin/python3.11", "-u", "/shop.py"]
