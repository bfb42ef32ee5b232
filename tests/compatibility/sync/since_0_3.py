"""Links that do what only 0.3.0 and later releases can: they keep notes, have a Nacos group, or use Dubbo 2.6."""
import json
from urllib.parse import quote

NOTES = "/muster-sync/"
LINKS = {"endpoints": ("etcd", "/services", "--service", "cart"),
         "curator": ("zookeeper", "", "--service", "cart"),
         "dubbo": ("zookeeper", "/web"),
         "dubbo-2.6": ("zookeeper", "")}


def originals():
    """Only a note can tell how the originals of `cart` looked. Nothing connects to these addresses."""
    node = {"name": "Cart", "address": "192.0.2.3", "port": 3,
            "uriSpec": {"parts": [{"value": "address", "variable": True}]}}
    url = quote("dubbo://192.0.2.3:4/a.Greeter?application=shop&interface=a.Greeter", safe="")
    return {"muster": {"cart/a": {"address": "192.0.2.1", "port": 1, "lease": {"duration_s": 600}}},
            "etcd": {"/services/Cart/1": {"value": '{"Op":0,"Addr":"192.0.2.2:2"}'}},
            "zookeeper": {"/services/Cart/1": {"value": json.dumps(node)},
                          f"/dubbo/a.Greeter/providers/{url}": {"value": "192.0.2.3"},
                          f"/web/a.Greeter/providers/{url}": {"value": "192.0.2.3"}}}
