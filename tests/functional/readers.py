"""What the readers of frameworks need in an instance, beyond the types that strict.py checks. Each rule follows from
the source of the program. A program that meets an instance that breaks its rule gives up the instance or the whole
list. Instances are given as strict.decode() returns them."""
import ipaddress
import re
from urllib.parse import urlsplit

from strict import need

URLS = ("homePageUrl", "statusPageUrl", "healthCheckUrl")
AMAZON_KEYS = {"ami-launch-index", "local-hostname", "availability-zone", "instance-id", "public-ipv4",
               "public-hostname", "ami-manifest-path", "local-ipv4", "hostname", "ami-id", "instance-type"}
HOST_NAME = re.compile(r"([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?\.?", re.IGNORECASE)
DATE_MAX_MS = 253402300799999  # the end of the year 9999


def is_host(text):
    try:
        return bool(ipaddress.ip_address(text.strip("[]")))
    except ValueError:
        return bool(HOST_NAME.fullmatch(text)) and len(text.rstrip(".")) <= 253


def micronaut(one):
    """It also fails on Amazon's data center, whose class the other Java readers need. The manual warns of that."""
    need(is_host(one["hostName"]), f"no URI can have the host {one['hostName']!r}")


def armeria(one):
    need(is_host(one["hostName"]), f"no endpoint can have the host {one['hostName']!r}")
    number, enabled = one["port"]
    need((number if enabled else one["securePort"][0]) > 0, "no endpoint can have port 0")
    lease = one["leaseInfo"]
    need(min(lease.values()) >= 0, f"a negative number in {lease}")
    need(all(0 < lease[key] < 2 ** 31 for key in ("renewalIntervalInSecs", "durationInSecs")), f"the lease {lease}")


def stork(one):
    need("instanceId" in one, "an instance without instanceId cannot be selected")
    used = one["overriddenStatus"] == "UP" or (one["status"], one["overriddenStatus"]) == ("UP", "UNKNOWN")
    need(used == (one["status"] == "UP"), f"it misjudges {one['status']} with the override {one['overriddenStatus']}")


def admin(one):
    url = urlsplit(one.get("secureHealthCheckUrl") or one.get("healthCheckUrl", ""))
    need(url.scheme in ("http", "https") and is_host(url.hostname) and url.port, f"the health check {url.geturl()!r}")


def crate(one):
    missing = {*URLS, "vipAddress", "secureVipAddress"} - set(one)
    need(not missing, f"no {sorted(missing)}")
    name, metadata = one["dataCenterInfo"]["name"], one["dataCenterInfo"]["metadata"]
    need(name == "MyOwn" or (name == "Amazon" and AMAZON_KEYS <= set(metadata)), f"the data center {name} {metadata}")


def steeltoe(one):
    need(0 <= one["lastDirtyTimestamp"] <= DATE_MAX_MS, f"{one['lastDirtyTimestamp']} is no date")


RULES = {rule.__name__: rule for rule in (micronaut, armeria, stork, admin, crate, steeltoe)}

# Native registrations that are small or odd.
ODD = [
    {}, {"port": 8080}, {"secure_port": 8443}, {"port": 8080, "secure_port": 8443}, {"disabled_port": 8080},
    {"disabled_secure_port": 8443}, {"port": {"number": 0, "enabled": True}},
    {"port": 8080, "home_page_url": "", "vip_address": "", "host_name": "", "health_check_url": ""},
    {"port": 8080, "home_page_url": "http://a/", "status_page_url": "http://a/info"},
    {"address": "2001:db8::7", "port": 8080}, {"host_name": "2001:db8::7"}, {"host_name": "[2001:db8::7]"},
    *({"host_name": name} for name in ("my host", "a/b?", "web_1", "3f2a1b9c", "a..b", "-a", ".", "a:80", "[a]",
                                       "\u00e9.example", "a" * 64, "abc." * 64 + "d", "<&\">")),
    *({"incarnation": number} for number in (1, 1760000000, 1760000000000000, 2 ** 53)),
    {"lease": {"interval_s": 2 ** 31 - 1, "duration_s": 2 ** 31 - 1}}, {"country_id": 2 ** 31 - 1},
    *({"data_center": {"name": name}} for name in ("Netflix", "Amazon", "amazon", "basement")),
    *({"status": status} for status in ("DOWN", "STARTING", "OUT_OF_SERVICE", "UNKNOWN")),
]
