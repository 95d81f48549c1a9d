# The manual as a website; `make docs` builds it. site_hooks.py takes the navigation from docs/README.md.
site_name: Holdall
docs_dir: ../../docs
# Pages stay readable from a folder. Only the search needs a web server.
use_directory_urls: false
hooks: [site_hooks.py]
extra_css: [manual.css]
theme:
  name: readthedocs
  # It would load a script from another server.
  highlightjs: false
markdown_extensions:
  - toc:
      permalink: "#"
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
