"""Hooks of MkDocs that turn the pages, which are written to be read in the repository, into a website."""

import os
import posixpath
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File
from mkdocs.structure.files import Files
from mkdocs.structure.pages import Page

INDEX = "README.md"
# Beginning of a page that exists only because the messages of released versions name it.
POINTER = "This page "
LINK = re.compile(r"\[([^\[\]]*)\]\(([^)#\s]*)(#[^)\s]*)?\)")

Navigation = list[str | dict[str, "str | Navigation"]]


def resolved(page: str, target: str) -> str:
    """Returns the target of a link on a page, relative to the manual."""
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), target))


def linked_pages(page: str, text: str) -> list[tuple[str, str]]:
    """Returns the title and the path of the pages that the lists and tables in a text link to."""
    items = re.findall(r"^(?:[-*|]|\d+\.) .*(?:\n +\S.*)*", text, re.MULTILINE)
    links = [(title, target) for item in items for title, target, _ in LINK.findall(item) if ":" not in target]
    pages = [(title.replace("`", ""), resolved(page, target)) for title, target in links if target.endswith(".md")]
    return [(title, path) for title, path in pages if not path.startswith("../")]


def navigation(manual: Path) -> Navigation:
    """Returns a section for each heading of the index. A page stands where it is first listed; a README brings its folder."""
    sections: Navigation = [{"Overview": INDEX}]
    seen = {INDEX}

    def entries(page: str, text: str) -> Navigation:
        found: Navigation = []
        for title, path in linked_pages(page, text):
            if path in seen or not path.startswith(posixpath.dirname(page)):
                continue
            seen.add(path)
            if posixpath.basename(path) == INDEX:
                found.append({title: [{"Overview": path}, *entries(path, (manual / path).read_text())]})
            else:
                found.append(path if title.endswith(".md") else {title: path})
        return found

    for section in re.split(r"^## ", (manual / INDEX).read_text(), flags=re.MULTILINE)[1:]:
        heading, _, text = section.partition("\n")
        if pages := entries(INDEX, text):
            sections.append({heading: pages})
    return sections


def with_source_links(page: str, text: str, source_url: str) -> str:
    """Points the links that leave the manual to the repository. Without its address, they become text with their path."""

    def replacement(link: re.Match[str]) -> str:
        title, target, anchor = link.groups("")
        if ":" in target or not resolved(page, target).startswith("../"):
            return link[0]
        path = resolved(page, target).removeprefix("../")
        if source_url:
            return f"[{title}]({source_url.rstrip('/')}/{path}{anchor})"
        return f"`{path}`" if path.endswith(title.strip("`")) else f"{title} (`{path}`)"

    return LINK.sub(replacement, text)


def with_wide_lists(text: str) -> str:
    """Indents the content of list items by four spaces. GitHub aligns it with the text of the item, which MkDocs misreads."""
    lines = [""]
    marker_width = 0
    has_paragraphs = False
    for line in text.splitlines():
        if marker := re.match(r"(?:[-*]|\d+\.) ", line):
            if lines[-1] and (has_paragraphs or not marker_width):
                lines.append("")
            marker_width, has_paragraphs = marker.end(), False
        elif not line:
            has_paragraphs = True
        elif marker_width and line.startswith(" " * marker_width):
            line = "    " + line[marker_width:]
        elif has_paragraphs:
            marker_width = 0
        lines.append(line)
    return "\n".join(lines[1:])


def slug(heading: str, separator: str) -> str:
    """Returns the anchor that GitHub gives a heading, so that the same links work in both places."""
    return re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", separator)


def on_config(config: MkDocsConfig) -> None:
    config["nav"] = navigation(Path(config.docs_dir))
    config.mdx_configs["toc"]["slugify"] = slug


def on_files(files: Files, config: MkDocsConfig) -> None:
    for file in files.documentation_pages():
        if file.content_string.startswith(POINTER):
            files.remove(file)
    files.append(File.generated(config, "manual.css", abs_src_path=str(Path(__file__).with_name("manual.css"))))


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    return with_source_links(page.file.src_uri, with_wide_lists(markdown), os.environ.get("HOLDALL_SOURCE_URL", ""))
