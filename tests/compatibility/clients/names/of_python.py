"""Prints the public names of the package muster on PYTHONPATH, one a line. Parameters count as names."""
import inspect

import muster
from muster import errors, transport

# Programs construct only these classes. They get the objects of all others from the client.
CONSTRUCTED = ("Client", "Endpoint", "HttpTransport", "Listing", "Refused", "Response", "ServiceHandler", "Settings")


def parameters(name, function):
    for position, one in enumerate(inspect.signature(function).parameters.values()):
        if one.kind in (one.POSITIONAL_OR_KEYWORD, one.KEYWORD_ONLY) and one.name != "self":
            yield f"{name}({one.name}=)"
            if one.kind == one.POSITIONAL_OR_KEYWORD:
                yield f"{name}({one.name} at {position})"


def members(kind):
    own = [base for base in kind.__mro__ if base.__module__.startswith("muster")]
    for name in {name for base in own for name in [*vars(base), *inspect.get_annotations(base)]}:
        if not name.startswith("_"):
            yield f"{kind.__name__}.{name}"
            if inspect.isfunction(getattr(kind, name, None)):
                yield from parameters(f"{kind.__name__}.{name}", getattr(kind, name))
    if kind.__name__ in CONSTRUCTED:
        yield from parameters(kind.__name__, kind)


class NoNetwork:
    def request(self, *_):
        raise errors.TransportError("no network")


def names():
    with muster.Client(transport=NoNetwork(), stop_timeout_ms=1) as client:
        registration = client.register("orders", "orders-1", address="127.0.0.1", wait=False)
        objects = [client, client.nodes, client.cache, client.clock, registration, muster.Refused(400, "", "")]
        yield from (f"{type(one).__name__}.{name}" for one in objects for name in vars(one) if not name.startswith("_"))
        yield from (f"Client.stats()[{name}]" for name in client.stats())
    yield from muster.__all__
    exported = [getattr(muster, name) for name in muster.__all__]
    for one in [*exported, *map(type, objects), transport.Response]:
        if inspect.isclass(one):
            yield from members(one)
        elif inspect.isfunction(one):
            yield from parameters(one.__name__, one)


print("\n".join(names()))
