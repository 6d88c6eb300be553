---
title: pages
units: {web: [nginx]}
load: http://10.77.145.11/
