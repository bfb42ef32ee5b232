"""Tells which of the usual protections a program or a shared library lacks, as checksec does."""
import os
import re
import subprocess


def read_elf(path, *options):
    return subprocess.check_output(["readelf", "--wide", *options, path], text=True, env={**os.environ, "LC_ALL": "C"})


def _not_found(text, patterns):
    return [name for name, pattern in patterns.items() if not re.search(pattern, text)]


def missing_in_layout(path):
    """Only this much can be seen in a static program without symbols."""
    return _not_found(read_elf(path, "--file-header", "--program-headers", "--dynamic"), {
        "position independence": r"Type:\s+DYN", "read-only relocations": "GNU_RELRO", "immediate binding": "BIND_NOW",
        "a stack that is not executable": r"GNU_STACK.* RW +0"})


def missing_in(path):
    return missing_in_layout(path) + _not_found(read_elf(path, "--dyn-syms"), {
        "stack protection": "__stack_chk_fail", "fortified functions": r"__\w+_chk\b"})
