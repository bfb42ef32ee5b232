#!/usr/bin/env python3
"""Checks white space, joined lines in Markdown, the length of functions, markers of unfinished work, and paths of one machine."""
import ast
import re
import sys

import cpp_tokens
import project

FUNCTION_LINES_MAX = 70
# The words are split, so that this file does not contain them itself.
MARKERS = re.compile(r"\b(?:TO" r"DO|FIX" r"ME|X" r"XX|HA" r"CK)\b")
FOREIGN_PATHS = re.compile(r"(?:\.\./sha" r"red\b|(?<![\w.-])/wo" r"rk/|/tmp/[A-Za-z])")
TABS_ALLOWED = (".go", ".mod", ".sum", "Makefile", ".md")  # Go code has tabs, also in Markdown files
JOINED_LINES = re.compile(r"^[^|].*[.:)] \* [A-Z*`]|\| \|---")
BINARY = (".png", ".ico", ".gz", ".woff2", ".jar")


def findings(path, text):
    lines = text.split("\n")
    if text and not text.endswith("\n"):
        yield f"{path}:{len(lines)}: the last line does not end"
    for number, line in enumerate(lines, 1):
        if line != line.rstrip():
            yield f"{path}:{number}: blanks at the end of the line"
        if "\t" in line and not path.endswith(TABS_ALLOWED):
            yield f"{path}:{number}: a tab"
        if MARKERS.search(line):
            yield f"{path}:{number}: a marker of unfinished work; finish it, or remove the marker"
        if FOREIGN_PATHS.search(line):
            yield f"{path}:{number}: a path that exists on one machine only"
        if path.endswith(".md") and JOINED_LINES.search(line):
            yield f"{path}:{number}: a list item or a table row begins in the middle of the line"
    for line, name, length in functions(path, text):
        if length > FUNCTION_LINES_MAX:
            yield f"{path}:{line}: {name} has {length} lines; a function has at most {FUNCTION_LINES_MAX}"


def functions(path, text):
    """Returns (line, name, number of lines) for each function."""
    if path.endswith(project.CPP):
        for block in cpp_tokens.Reader(text).blocks:
            if block.kind == "code" and block.depth == 0 and block.head:
                name = next((a.text for a, b in zip(block.head, block.head[1:]) if b.text == "("), block.head[0].text)
                yield block.first_line, name, block.last_line - block.first_line + 1
    elif path.endswith(".py"):
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
                yield node.lineno, node.name, node.end_lineno - node.lineno + 1


def main():
    paths = [path for path in project.files() if not project.is_data(path) and not path.endswith(BINARY)]
    return project.report(found for path in paths for found in findings(path, project.read(path)))


if __name__ == "__main__":
    sys.exit(main())
