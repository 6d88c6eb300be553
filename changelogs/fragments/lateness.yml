---
bugfixes:
  - A report shows the lateness of each generator in the order of its heading. The maximum stood in the place of the median.
