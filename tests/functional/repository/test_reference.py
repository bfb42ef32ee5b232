#!/usr/bin/env python3
"""Goal: the generated references are current, and the roles and examples of the API's operations are true.
Method: generates the pages again, and sends each example to a node, with each set of roles."""
import contextlib
import http.client
import json
import runpy
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "functional"), str(ROOT / "tests" / "support")]

import muster_command
import musterd
from credentials import Credentials

API = runpy.run_path(str(ROOT / "proto" / "v1" / "reference.py"))
CLI = runpy.run_path(str(ROOT / "client" / "cli" / "reference.py"))
ALL_ROLES = ("read", "register", "operate")
ROLE_SETS = ((), ("read",), ("register",), ("operate",), ("read", "operate"), ALL_ROLES)
# These examples succeed only after a failure, or with the id of an open stream. Otherwise a node responds like this.
NEED_A_FAILURE = {"releaseHoldOfAll": 404, "releaseHold": 404, "retireService": 409, "endWatch": 404}


class Pages(unittest.TestCase):
    def test_those_of_the_api_are_current(self) -> None:
        for page, text in API["pages"]().items():
            self.assertTrue(page.read_text(encoding="utf-8") == text, "run proto/v1/reference.py")

    def test_that_of_the_cli_is_current(self) -> None:
        self.assertEqual(CLI["PAGE"].read_text(encoding="utf-8"), CLI["updated_page"](muster_command.binary()),
                         "run client/cli/reference.py")


class Schemas(unittest.TestCase):
    def test_a_registration_allows_each_field_of_an_instance(self) -> None:
        """Clients may send an instance back. tests/interop/schemathesis checks that a node accepts what is allowed."""
        schemas = json.loads((ROOT / "proto" / "v1" / "openapi.json").read_bytes())["components"]["schemas"]
        for shown, sent, refused in (("Instance", "Registration", set()),
                                     ("InstanceRow", "Registration", {"truncated"}),
                                     ("Lease", "LeaseIn", set()), ("Check", "CheckIn", set())):
            with self.subTest(shown):
                self.assertEqual(schemas[shown]["properties"].keys() - schemas[sent]["properties"].keys(), refused)


class Examples(unittest.TestCase):
    def setUp(self) -> None:
        self.credentials = Credentials(Path(self.enterContext(tempfile.TemporaryDirectory())))
        self.tokens = {roles: self.credentials.token("-".join(roles), *(one.replace("register", "register:orders")
                                                                        for one in roles))
                       for roles in ROLE_SETS if roles}
        config = "access.failures_per_minute = 1000\ncrash_detection.enabled = false\n"
        self.node = self.enterContext(musterd.Daemon(credentials=self.credentials, config=config))

    def send(self, method: str, example: dict[str, Any], roles: tuple[str, ...]) -> tuple[int, Any]:
        """The status, and the body if it is JSON. That of a stream would never end."""
        muster_command.register(self.node, "orders", "o1")
        connection = http.client.HTTPSConnection("127.0.0.1", self.node.port, context=self.credentials.context,
                                                 timeout=musterd.ANSWER_SECONDS)
        with contextlib.closing(connection):
            connection.request(method, example["target"], json.dumps(example["body"]) if "body" in example else None,
                               {"Authorization": f"Bearer {self.tokens[roles]}"} if roles else {})
            with connection.getresponse() as response:
                return response.status, json.load(response) if "json" in response.getheader("Content-Type", "") else {}

    def test_exactly_the_documented_roles_are_admitted(self) -> None:
        for method, path, operation in API["operations"]():
            for roles in ROLE_SETS:
                with self.subTest(method=method, path=path, roles=roles):
                    status, _ = self.send(method, operation["x-example"], roles)
                    admitted = any(set(needed) <= set(roles) for needed in operation["x-roles"])
                    self.assertEqual(status not in (401, 403), admitted, status)

    def test_each_example_succeeds_and_has_the_fields_shown(self) -> None:
        for method, path, operation in API["operations"]():
            with self.subTest(method=method, path=path):
                status, body = self.send(method, operation["x-example"], ALL_ROLES)
                if status == NEED_A_FAILURE.get(operation["operationId"]):
                    continue
                self.assertLess(status, 400, body)
                for shown in API["response_examples"](operation):
                    if isinstance(shown, dict):
                        self.assertLessEqual(set(shown), set(body))


if __name__ == "__main__":
    musterd.main()
