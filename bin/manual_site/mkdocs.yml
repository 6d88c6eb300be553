---
# The settings of Zensical. building.py adds `nav`.
site_name: Foundation Testbed
docs_dir: pages
site_dir: html
theme:
  font: false # or it would come from the network
  features: [navigation.footer, search.highlight, toc.integrate]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
plugins: [search, offline]
extra:
  generator: false
  # Without a script that has iframe-worker in its name, the plugin offline loads one from the network.
  polyfills: [assets/instead-of-iframe-worker.js]
extra_css: [assets/manual.css]
markdown_extensions:
  - tables
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # GitHub's anchors
