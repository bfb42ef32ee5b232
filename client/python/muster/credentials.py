"""The token and the files for TLS. No error contains the token."""
import contextlib
import logging
import os
import re
import ssl
from typing import Dict, Optional

from .errors import SettingError
from .settings import Settings
from .transport import HttpTransport

TOKEN = re.compile(r"[!-~]{1,4096}")
FILE_BYTES_MAX = 8192  # leaves room for white space
LOG = logging.getLogger("muster")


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


class RenewingTransport(HttpTransport):
    """Uses the files for TLS as they are now, so that a renewed certificate needs no restart. Safe to use from any
    thread. Creating it raises SettingError if a file cannot be used."""

    def __init__(self, settings: Settings):
        self._settings = settings
        self._warned: object = None  # the version of the files that could not be used
        # One value, so that threads need no lock. The version is read first, since the files may change meanwhile.
        self._loaded = self._version(), tls_context(settings)
        super().__init__()

    def _context(self) -> ssl.SSLContext:
        version = self._version()
        if version != self._loaded[0]:
            try:
                self._loaded = version, tls_context(self._settings)
            except SettingError as error:
                if version != self._warned:
                    self._warned = version
                    LOG.warning("muster: %s. The client uses the last files that worked", error)
        return self._loaded[1] or super()._context()

    def _version(self) -> object:
        paths = self._settings.ca_file, self._settings.certificate_file, self._settings.key_file
        try:
            files = [os.stat(path) for path in paths if path]
        except OSError as error:
            return str(error)
        return [(one.st_ino, one.st_size, one.st_mtime_ns, one.st_ctime_ns) for one in files]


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
