"""A small stand-in for a Java Eureka server, with its rules for batches. Tests can make it misbehave."""

import contextlib
import http.server
import json
import socket
import ssl
import threading

from eureka import DIRTY_MS, an_instance


def entry(action, app, instance_id, **fields):
    """An entry of a batch. For a registration, `fields` are those of the instance."""
    if action == "Register":
        fields = {"instanceInfo": an_instance(app, instance_id, **fields)["instance"]}
    return {"appName": app, "id": instance_id, "action": action, "lastDirtyTimestamp": DIRTY_MS, **fields}


def send_batch(daemon, *entries, **headers):
    """Sends entries as a Java server does, and returns their statuses."""
    reply = daemon.post("/eureka/peerreplication/batch/", {"replicationList": list(entries)}, **headers)
    if reply.status != 200:
        raise AssertionError(f"{reply.status} {reply.text}")
    return [result["statusCode"] for result in reply.json()["responseList"]]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def respond(self, status, body):
        raw = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.wfile.write(f"HTTP/1.1 {status} X\r\nContent-Length: {len(raw)}\r\n\r\n".encode() + raw)

    def serve(self, entries):
        java = self.server
        java.requests += 1
        java.awake.wait()
        if java.authorization not in (None, self.headers["Authorization"]):
            return self.respond(401, {})
        fault = java.fault(entries)
        if isinstance(fault, bytes):
            self.close_connection = True
            return self.wfile.write(fault)
        if fault:
            return self.respond(*fault)
        if entries is None:
            return self.respond(200, {"applications": {"application": [{"instance": list(java.instances.values())}]}})
        return self.respond(200, {"responseList": [java.execute(one) for one in entries]})

    def do_GET(self):
        return self.serve(None) if self.path == "/eureka/apps/" else self.respond(404, {})

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path != "/eureka/peerreplication/batch/":
            return self.respond(404, {})
        return self.serve(body["replicationList"])


class JavaServer(http.server.ThreadingHTTPServer):
    """Use it in a `with` block. `fault(entries)` may return (status, body) or raw bytes; it gets None for the list."""

    def __init__(self, *instances, port=0, certificate=None):
        super().__init__(("127.0.0.1", port), Handler)
        self.scheme = "https" if certificate else "http"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.instances = {one["instance"]["instanceId"]: one["instance"] for one in instances}
        self.received, self.connections, self.requests = [], [], 0
        self.fault = lambda entries: None
        self.authorization = None
        self.awake = threading.Event()
        self.awake.set()

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.awake.set()
        self.shutdown()
        self.server_close()
        for connection in self.connections:
            with contextlib.suppress(OSError):  # either side may have closed it
                socket.socket.shutdown(connection, socket.SHUT_RD)

    def process_request(self, request, client_address):
        self.connections.append(request)
        super().process_request(request, client_address)

    def handle_error(self, request, client_address):
        """The daemon closes connections whose responses it refuses."""

    def url(self, user_info="", host="127.0.0.1"):
        return f"{self.scheme}://{user_info}{host}:{self.server_port}/eureka/"

    def actions(self, instance_id):
        return [one["action"] for one in self.received if one["id"] == instance_id]

    def status(self, instance_id):
        return self.instances.get(instance_id, {}).get("status")

    def execute(self, one):
        self.received.append(one)
        action, known = one["action"], self.instances.get(one["id"])
        if action == "Register":
            self.register(one["instanceInfo"], known)
        elif known is None:
            return {"statusCode": 404}
        elif action == "Cancel":
            del self.instances[one["id"]]
        elif action == "StatusUpdate":
            known.update(status=one["status"], overriddenStatus=one["status"])
        elif action == "DeleteStatusOverride" and known.get("overriddenStatus", "UNKNOWN") != "UNKNOWN":
            known.update(status=one["status"], overriddenStatus="UNKNOWN")
        elif action == "Heartbeat" and one["lastDirtyTimestamp"] != int(known["lastDirtyTimestamp"]):
            is_newer = one["lastDirtyTimestamp"] > int(known["lastDirtyTimestamp"])
            return {"statusCode": 404} if is_newer else {"statusCode": 409, "responseEntity": known}
        return {"statusCode": 200}

    def register(self, instance, known):
        if known and int(known["lastDirtyTimestamp"]) > int(instance["lastDirtyTimestamp"]):
            return
        override = (known or {}).get("overriddenStatus", "UNKNOWN")
        if override != "UNKNOWN":
            instance = {**instance, "overriddenStatus": override}
            instance["status"] = override if instance["status"] == "UP" else instance["status"]
        self.instances[instance["instanceId"]] = instance
