"""The token and the files for TLS. No error contains the token."""
from __future__ import annotations

import contextlib
import re
import ssl
from typing import Dict, Optional

from .errors import SettingError
from .settings import Settings

TOKEN = re.compile(r"[!-~]{1,4096}")
FILE_BYTES_MAX = 8192  # leaves room for white space


class Token:
    """Safe to use from any thread. Creating it raises SettingError if the token or its file cannot be used."""

    def __init__(self, settings: Settings):
        self._file = settings.token_file
        self._token = _token_in(settings.token, "the setting token") if settings.token else ""
        if self._file:
            self._token = _read(self._file)

    def headers(self) -> Dict[str, str]:
        """The headers for the next request to a node."""
        if self._file:
            with contextlib.suppress(SettingError):  # the last token stays while the file is being replaced
                self._token = _read(self._file)
        return {"Authorization": f"Bearer {self._token}"} if self._token else {}


def _read(path: str) -> str:
    try:
        with open(path, encoding="ascii", errors="replace") as file:
            return _token_in(file.read(FILE_BYTES_MAX), "token_file")
    except OSError as error:
        # The error does not show the path, which may be a token in the wrong setting.
        raise SettingError(f"token_file cannot be read ({error.strerror}); give the path of a file with the token") from None


def _token_in(text: str, setting: str) -> str:
    if not TOKEN.fullmatch(text.strip()):
        raise SettingError(f"{setting} has no valid token; give what `musterd token new` has printed")
    return text.strip()


def tls_context(settings: Settings) -> Optional[ssl.SSLContext]:
    """Returns None if the settings name no file for TLS. Raises SettingError if a file cannot be used."""
    if not settings.ca_file and not settings.certificate_file:
        return None
    try:
        context = ssl.create_default_context(cafile=settings.ca_file)
    except OSError as error:
        raise SettingError(f"ca_file is {settings.ca_file}, which cannot be used ({error}); give a file with certificates in PEM") from None
    if settings.certificate_file:
        try:
            # Without a password, OpenSSL would ask for one on the terminal.
            context.load_cert_chain(settings.certificate_file, settings.key_file, password="")
        except OSError as error:
            raise SettingError(f"certificate_file and key_file cannot be used ({error}); give a certificate and its key in PEM") from None
    return context
