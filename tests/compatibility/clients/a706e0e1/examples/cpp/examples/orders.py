"""Uses the library for C from Python: orders.py [NODE]. Programs in Python have a client of their own in client/python;
this example shows how any language can use the library."""
import ctypes
import json
import sys

muster = ctypes.CDLL("libmuster.so.0")
for name in ("muster_client_create", "muster_register", "muster_service_open", "muster_call_begin"):
    getattr(muster, name).restype = ctypes.c_void_p
for name in ("muster_error", "muster_call_address"):
    getattr(muster, name).restype = ctypes.c_char_p


def checked(result):
    """Returns a result that is not null, or ends the program with the error."""
    if not result:
        sys.exit(muster.muster_error().decode())
    return ctypes.c_void_p(result)


settings = {"nodes": [sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:8761"]}
client = checked(muster.muster_client_create(json.dumps(settings).encode()))
instance = {"service": "orders", "id": "orders-1", "port": 8080}
registration = checked(muster.muster_register(client, json.dumps(instance).encode()))
muster.muster_set_status(registration, b"UP")

demo = checked(muster.muster_service_open(client, b"demo", None))
call = checked(muster.muster_call_begin(demo, None))
print(muster.muster_call_address(call).decode(), muster.muster_call_port(call))
muster.muster_call_end(call, 0)

muster.muster_service_close(demo)
muster.muster_deregister(registration, 0)
muster.muster_client_close(client, 0)
