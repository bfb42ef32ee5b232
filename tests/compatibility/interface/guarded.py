"""A daemon that checks tokens, without TLS."""
import contextlib
import tempfile

import musterd
from credentials import Credentials

# The daemon probes only the address that a request came from, so it never connects to this one.
ELSEWHERE = "192.0.2.1"
CHECKS = '[checks]\nallow = ["127.0.0.1/32"]\n'


class Guarded(musterd.Daemon):
    """Its requests have the token `admin`, which has all roles."""

    def __init__(self, credentials, config):
        super().__init__("--tokens-file", credentials.tokens_file, config=config)
        self.admin = credentials.admin

    def connect(self, **options):
        return super().connect(token=self.admin, **options)


@contextlib.contextmanager
def daemon(config):
    with tempfile.TemporaryDirectory() as folder, Guarded(Credentials(folder), config) as started:
        yield started
