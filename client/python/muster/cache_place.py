"""Finds the default cache folder. "The default folder" in client/CONTRACT.md has the rules."""
import re
from os import environ
from pathlib import Path

from .settings import Settings

LOOPBACK = re.compile(r"://((.*\.)?localhost\.?|127(\.[0-9]+)+|0\.0\.0\.0|\[([0:]+1?|::ffff:127\..*)])(:[0-9]+)?$",
                      re.IGNORECASE)


def default_folder(settings: Settings) -> str | None:
    """Returns None if the client gets no folder by default."""
    caches = Path(environ.get("XDG_CACHE_HOME") or Path(environ.get("HOME", ""), ".cache"))
    if not caches.is_absolute() or all(LOOPBACK.search(node) for node in settings.nodes):
        return None
    return str(caches / "muster")


def credential_of(settings: Settings) -> str:
    """The path stands for the token in the file, so that the lists outlast a rotation."""
    return str(Path(settings.token_file).absolute()) if settings.token_file else settings.token or ""
