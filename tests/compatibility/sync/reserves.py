"""The reserves that came with 0.6.0: copies from another region, whose metadata tells the nodes when they get calls."""
from pathlib import Path
from typing import Any

import imported

# isort: split
from check_targets import HttpTarget
from consul_calls import Consul, consul_port
from harness import Muster

LEASE_S = 300  # of the copies, which nobody renews while a test uses them
BELOW_TWO = ("--reserve-below", "2")  # since 0.7.0
LASTING = {"duration_s": imported.DAY_S}


class Regions(imported.Sources):
    muster_config = (imported.Sources.muster_config +
                     '[checks]\nallow = ["127.0.0.0/8"]\n[prometheus]\nhttp_sd = true\n')

    def add_hanging_instance(self, node: Muster, service: str) -> None:
        """It passes its check once, and then no longer responds."""
        target = self.enterContext(HttpTarget())
        check = {"kind": "http", "path": "/", "interval_s": 1, "timeout_s": 1}
        node.change("PUT", service, "own", body={"address": target.address, "port": target.port, "check": check})
        self.wait(lambda: self.assertEqual(own_instance(node, service)["status"], "UP"))
        target.response = None

    def import_reserves(self, *options: str) -> Muster:
        """Returns a node with the copies of an original that works, one that warns and one that fails open."""
        region, node = self.start_node(), self.start_node()
        region.register("works", "192.0.2.1:80", lease=LASTING)
        Consul(consul_port(region)).register("warns", Address="192.0.2.1", Port=81,
                                             Check={"TTL": "24h", "Status": "warning"})
        self.add_hanging_instance(region, "fails")
        # A cluster tells that a service fails open only if that has a reserve.
        region.change("PUT", "fails", "muster-sync.west.192.0.2.2:82", body={
            "address": "192.0.2.2", "port": 82, "lease": LASTING,
            "metadata": {"muster-origin": "west", "muster-reserve": "last"}})
        self.wait(lambda: self.assertTrue(own_instance(region, "fails").get("fails_open")))
        self.new_import(node, f"muster://127.0.0.1:{region.port}", "--reserve", *options, link="east",
                        lease_s=LEASE_S).start()
        return node


def own_instance(node: Muster, service: str) -> dict[str, Any]:
    return next(one for one in node.instances(service) if one["id"] == "own")


def marks(node: Muster) -> dict[str, dict[str, str]]:
    """The metadata with which muster-sync has marked the copy of each service."""
    return {key.partition("/")[0]: {name: text for name, text in one["metadata"].items() if name.startswith("muster-")}
            for key, one in imported.copies(node).items()}


def record(folder: Path, *options: str) -> None:
    folder.mkdir()
    regions = Regions()
    try:
        regions.setUp()
        node = regions.import_reserves(*options)
        imported.write_lines(folder / "marks.json", marks(node))
        imported.save(node, folder / "copies.snapshot.gz")
    finally:
        regions.doCleanups()
