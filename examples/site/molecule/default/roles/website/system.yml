---
title: website
units: {lb: [haproxy, keepalived], web: [nginx], cache: [redis-server]}
load: http://10.103.0.10/
