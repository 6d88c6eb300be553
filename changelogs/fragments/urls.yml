---
minor_changes:
  - The URL of a load may use the inventory's variables anywhere, also as the whole URL and for HTTP. Plans, reports and errors hide each part that comes from a vault. An undefined name within a password, or in an HTTP path or query, is still used as it is written, with a warning.
  - A load reads lists of URLs with semicolons, Celery's ``sentinel://``, JDBC's forms for several hosts, libpq's ``key=value`` and Go's ``user:password@tcp(host)/database``.
  - A URL parameter that means nothing to the load gets a warning instead of an error. One about TLS, the server or the login, or a misspelt one, is still an error.
  - The key ``sentinel_password`` gives a load the Sentinels' own password.
bugfixes:
  - An address that the load did not know, such as ``mongodb://``, a .NET string or a whole setting like ``DATABASE_URL=...``, ran as a shell command, and the plan stored its password. It is now refused with the forms to use, also as a check.
  - Of two broker URLs with a semicolon, the first became part of the password. A list in which each host has its own login is now refused.
  - In a ``password`` parameter with ``#`` and then ``@``, the end of the password became the host. Such a URL is now refused.
  - Errors could show a part of a password with ``@`` and ``?``, of a URL under a wrong key, or of a line that is not valid YAML.
  - In ``redis://USER@HOST``, the word is the user if the load has the key or the parameter ``password``.
  - A suffix such as ``+ssl`` or ``+cluster`` after a URL's scheme was taken for a driver's name and ignored. It is now refused. ``+ssl`` and ``+tls`` only get a warning if the load uses TLS anyway.
  - A list of HTTP URLs was requested as one URL with a long path. It is now refused.
  - "``testbed grid --check`` and ``testbed search --check`` refused a password variable before ``testbed up``. Without ``--check``, the error now says that the twin is not up."
