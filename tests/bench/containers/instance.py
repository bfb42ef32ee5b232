"""Serves on port 8080 of a container. The arguments are the client, a node's URL, the service and the id."""
import http.server
import socket
import sys


def main(client: str, node: str, service: str, name: str) -> None:
    server = http.server.ThreadingHTTPServer(("", 8080), http.server.BaseHTTPRequestHandler)
    if client == "muster":
        import muster
        muster.Client(nodes=[node]).register(service, name, port=8080, status="UP")
    else:
        from py_eureka_client import eureka_client
        address = socket.gethostbyname(socket.gethostname())
        eureka_client.init(eureka_server=f"{node}/eureka/", app_name=service, instance_id=name, instance_host=address,
                           instance_ip=address, instance_port=8080)
    server.serve_forever()


if __name__ == "__main__":
    main(*sys.argv[1:])
