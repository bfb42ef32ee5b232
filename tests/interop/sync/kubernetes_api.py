"""A real API server of Kubernetes, whose EndpointSlices the test writes. It needs tests/support/isolated."""
import socket
import sys

import harness

sys.path += [str(harness.ROOT / name) for name in ("tests/helm", "deploy/compose/walk")]

from clusters import forget_variables
from control_plane import ControlPlane

PORT = 6443
RULES = [{"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["list", "watch"]},
         {"apiGroups": [""], "resources": ["services"], "verbs": ["list", "watch"]}]


def start_api(folder):
    if "isolated" not in dict(socket.if_nameindex()).values():
        raise SystemExit("This must run under tests/support/isolated.")
    forget_variables(r"KUBE.*|\w+_proxy")
    return ControlPlane(folder)


def pod(address, **conditions):
    """An endpoint with the fields that Kubernetes' controller gives it."""
    return {"addresses": [address], "conditions": {"ready": True, "serving": True, "terminating": False, **conditions},
            "zone": "zone-a", "nodeName": "node-1",
            "targetRef": {"kind": "Pod", "name": f"pod-{address}", "uid": "5b0c7d0e-8f0a-4c57-9a53-0d1f6e2b7c44"}}


class Namespace:
    """A new namespace, in which every service account has the rights of a link."""

    def __init__(self, api, name):
        self.api, self.name, self.slices = api, name, set()
        self.core = f"/api/v1/namespaces/{name}"
        self.rbac = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{name}"
        self.slices_path = f"/apis/discovery.k8s.io/v1/namespaces/{name}/endpointslices"
        api.request("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
        api.request("POST", f"{self.rbac}/roles", {"metadata": {"name": "link"}, "rules": RULES})
        api.request("POST", f"{self.rbac}/rolebindings", {
            "metadata": {"name": "link"}, "roleRef": {"kind": "Role", "name": "link"},
            "subjects": [{"kind": "Group", "name": f"system:serviceaccounts:{name}"}]})

    def allow(self, rules):
        self.api.request("PATCH", f"{self.rbac}/roles/link", {"rules": rules})

    def new_token(self, account):
        self.api.request("POST", f"{self.core}/serviceaccounts", {"metadata": {"name": account}})
        return self.api.request("POST", f"{self.core}/serviceaccounts/{account}/token", {"spec": {}})["status"]["token"]

    def put(self, service, *pods, number=0, labels=None):
        name = f"{service}-{number}"
        labels = {"kubernetes.io/service-name": service, "muster/import": "true", **(labels or {})}
        body = {"metadata": {"name": name, "labels": labels}, "addressType": "IPv4", "endpoints": pods,
                "ports": [{"name": "metrics", "port": 9090}, {"name": "http", "port": 8080}]}
        if name in self.slices:
            self.api.request("PUT", f"{self.slices_path}/{name}", body)
        else:
            self.api.request("POST", self.slices_path, body)
        self.slices.add(name)
