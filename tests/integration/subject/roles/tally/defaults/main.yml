---
tally_timeout_ms: 500
tally_delay_ms: 0
tally_defects: []
