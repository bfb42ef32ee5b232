"""Counts full TLS handshakes for the row `tls` of secure.py."""
import contextlib
import ctypes
import ctypes.util
import functools
import http.client
import socket
import ssl
import tempfile
import time

import load
import population as people

# The only group that a client offers, with OpenSSL's name.
GROUPS = {"X25519": "X25519", "P-384": "secp384r1", "X25519MLKEM768": "X25519MLKEM768"}


def configure_groups(groups):
    """Sets the groups of the contexts that this process creates from now on. Python itself can set only one group, and
    some of its versions refuse X25519."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        print(f"openssl_conf = all\n[all]\nssl_conf = ssl\n[ssl]\nsystem_default = client\n[client]\nGroups = {groups}",
              file=file, flush=True)
        openssl = ctypes.CDLL(ctypes.util.find_library("crypto"))
        if openssl.CONF_modules_load_file(file.name.encode(), None, ctypes.c_ulong(0)) != 1:
            raise load.LoadFailed(f"OpenSSL refuses the groups {groups}")


@functools.cache
def context_for(group):
    configure_groups(GROUPS[group])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    configure_groups("X25519:P-256")  # the other rows should not inherit a slow group
    return context


def exchange_anew(port, context, request):
    """Sends the request over a new connection. Returns whether the status was 200."""
    with socket.create_connection(("127.0.0.1", port), timeout=20) as plain:
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with context.wrap_socket(plain) as connection, contextlib.suppress(OSError), \
                http.client.HTTPResponse(connection) as response:
            connection.sendall(request)
            response.begin()
            response.read()
            return response.status == 200
    return False


def rate(server, group, seconds):
    """Full handshakes per CPU second."""
    context, before, end, count = context_for(group), server.cpu_seconds(), time.monotonic() + seconds, 0
    while time.monotonic() < end:
        count += exchange_anew(server.port, context, people.read("/readyz"))
    return count / (server.cpu_seconds() - before)
