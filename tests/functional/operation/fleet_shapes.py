"""Fleets whose memory is divided differently between records, services and checks."""
from collections.abc import Callable

from endless_writes import LONG_LEASE, Request

Shape = Callable[[int], Request]  # the registration of the instance with this number


def native(service: int, number: int, **fields: object) -> Request:
    body = {"port": 1, "lease": LONG_LEASE, **fields}
    return Request("main", "PUT", f"/v1/services/s{service}/instances/i{number}", body)


def checked(service: int, number: int, checks: int = 1) -> Request:
    ttls = [{"TTL": "1h", "Status": "passing"}] * checks
    body = {"Name": f"s{service}", "ID": f"i{number}", "Port": 1, "Checks": ttls}
    return Request("consul", "PUT", "/v1/agent/service/register", body)


def beside(registration: Request) -> Request:
    """The instance that a rollout starts before it stops this one."""
    if registration.port == "main":
        return registration._replace(target=registration.target + "-new")
    return registration._replace(body={**registration.body, "ID": registration.body["ID"] + "-new"})


SHAPES: dict[str, Shape] = {
    "small instances": lambda number: native(number // 100, number),
    "large metadata": lambda number: native(number // 100, number, metadata={"a": "a" * 4000, "b": "b" * 4000}),
    "a service each": lambda number: native(number, number),
    "VIP addresses": lambda number: native(number, number, vip_address=",".join(f"{number}{vip}" for vip in "abcdefg")),
    "checked pairs": lambda number: checked(number // 2, number),
    "a checked service each": lambda number: checked(number, number),
    "many checks": lambda number: checked(number // 100, number, checks=8),
}
