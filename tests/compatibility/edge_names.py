"""Names at the edge of each release's rules, as (service, id), and the paths that name them."""
import string

ODD = "odd"

ACCEPTED_BY_ALL = [
    *((ODD, one) for one in ("a", "b", "status", "a%2Fb", "50%", "a?b#c;d=e&f", " a+b ", "\"<&>'", "用户", "a\\b",
                             "http://127.0.0.1:8080/app", "a/status/b", "...", "x\ufffd", "\U0010ffff")),
    *((one, "i") for one in ("a b+c", "..a", "delta", "apps", "<a&b>", "a;b=c")),
]
# Only c67efda accepted these. a966ca7 reads them in snapshots and messages.
NOT_FOR_PATHS = [
    *((ODD, one) for one in ("a/status", "a/metadata", "b/status/", "b/metadata;v=1", "/status", "a/../b", "a/./b",
                             "a\\..\\b", "../a", ".", "..", "/", "//")),
    (".", "i"), ("..", "i"), ("..", ".."),
]
# Only c67efda accepted these, and a966ca7 cannot read them.
NOT_FOR_XML = [(ODD, "a\uffff"), (ODD, "\ufffeb"), (ODD, "\uffff/status"), ("alone", "\uffff")]
# a966ca7 began to accept these, and c67efda cannot read them.
WIDER_SERVICES = [(one, "i") for one in ("订单", "größe", "İstanbul", "a#b", "a?b", "a%b", "a ", " a")]

ALL = ACCEPTED_BY_ALL + NOT_FOR_PATHS + NOT_FOR_XML + WIDER_SERVICES


def quoted(name, safe=""):
    """Encodes all but letters and digits, also dots."""
    plain = (string.ascii_letters + string.digits + safe).encode()
    return "".join(chr(byte) if byte in plain else f"%{byte:02X}" for byte in name.encode())


def native_path(service, instance_id):
    return f"/v1/services/{quoted(service)}/instances/{quoted(instance_id)}"


def eureka_path(service, instance_id):
    return f"/eureka/apps/{quoted(service.upper())}/{quoted(instance_id)}"


def native_instances(daemon):
    """All instances that the native API lists, by (service, id)."""
    found = {}
    with daemon.connect() as connection:
        reply = connection.exchange("GET", "/v1/services")
        assert reply.status == 200, f"/v1/services: {reply.status} {reply.raw[:300]!r}"
        for service in reply.json()["services"]:
            reply = connection.exchange("GET", f"/v1/services/{quoted(service['name'])}")
            assert reply.status in (200, 404), f"{service['name']!r}: {reply.status} {reply.raw[:300]!r}"
            if reply.status == 200:
                found.update({(one["service"], one["id"]): one for one in reply.json()["instances"]})
    return found
