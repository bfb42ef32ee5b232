"""Goal: both ways in "Terraform and OpenTofu" create, change, restore and destroy an instance, which outlasts a restart
of the node. Method: OpenTofu runs them against a node with TLS and tokens."""
import os
import shutil
import tempfile
import unittest
from pathlib import Path

from programs import PROGRAMS, servers
from split import run

# isort: split
from consul_calls import Consul
from credentials import Credentials
from musterd import Daemon

NODE = '[consul]\nlisten = "127.0.0.1:{port}"\n[checks]\nallow = ["10.0.0.0/16"]\n'
WITH_APPLY = """\
locals {
  instances = jsonencode([
    {
      service  = "db"
      id       = "d1"
      address  = "10.0.0.5"
      port     = 5432
      metadata = { consul-tags = "primary" }
      check    = { kind = "tcp" }
    },
  ])
}

resource "terraform_data" "owner" {
  triggers_replace = "terraform-databases"
  provisioner "local-exec" {
    when    = destroy
    command = "echo '[]' | muster apply - --owner ${self.triggers_replace} --prune --force"
  }
}

resource "terraform_data" "instances" {
  triggers_replace = [terraform_data.owner.id, local.instances]
  provisioner "local-exec" {
    command     = "printenv INSTANCES | muster apply - --owner ${terraform_data.owner.triggers_replace} --prune --force"
    environment = { INSTANCES = local.instances }
  }
}
"""
WITH_PROVIDER = """\
terraform {
  required_providers {
    consul = { source = "hashicorp/consul", version = "2.23.0" }
  }
}

variable "muster_token" {
  sensitive = true
}

provider "consul" {
  alias   = "muster"
  address = "10.0.0.9:8500"
  scheme  = "https"
  ca_file = "proxy-ca.pem"
  token   = var.muster_token
}

resource "consul_catalog_entry" "db" {
  provider = consul.muster
  node     = "db1"
  address  = "10.0.0.5"
  service {
    name = "db"
    id   = "d1"
    port = 5432
    tags = ["primary"]
  }
}
"""
NODE_AND_SERVICE = """
resource "consul_node" "db" {
  provider = consul.muster
  name     = "db1"
  address  = "10.0.0.5"
}
resource "consul_service" "db" {
  provider = consul.muster
  name     = "db"
  node     = consul_node.db.name
}
"""


class Terraform(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        credentials = Credentials(self.folder / "muster")
        token = credentials.token("terraform", "read", "register:db")
        self.api = Consul(servers.free_port(), tls=credentials.context, headers={"X-Consul-Token": token})
        self.node = self.enterContext(Daemon(config=NODE.format(port=self.api.port), credentials=credentials,
                                             listen=f"127.0.0.1:{servers.free_port()}"))
        for name in ("ca.pem", "proxy-ca.pem"):
            shutil.copy(credentials.authority.file, self.folder / name)
        (self.folder / "token").write_text(token, encoding="ascii")
        # OpenTofu looks for providers under the name of its own registry.
        mirror = self.folder / "mirror"
        shutil.copytree(PROGRAMS.parent / "plugins/registry.terraform.io", mirror / "registry.opentofu.org")
        settings = f'provider_installation {{\n filesystem_mirror {{ path = "{mirror}" }}\n}}\n'
        (self.folder / "tofurc").write_text(settings, encoding="utf-8")
        self.environment = {
            "PATH": f"{servers.find_musterd().parent}:{os.environ['PATH']}", "HOME": str(self.folder),
            "CHECKPOINT_DISABLE": "1", "TF_CLI_CONFIG_FILE": "tofurc", "TF_VAR_muster_token": token,
            "MUSTER_NODES": f"https://127.0.0.1:{self.node.port}", "MUSTER_CA_FILE": "ca.pem",
            "MUSTER_TOKEN_FILE": "token"}

    def tofu(self, *words):
        return run([PROGRAMS / "tofu", *words, "-no-color", "-input=false"], cwd=self.folder, env=self.environment)

    def apply(self, text, *options):
        text = text.replace("10.0.0.9:8500", f"127.0.0.1:{self.api.port}")
        (self.folder / "main.tf").write_text(text, encoding="utf-8")
        if not (self.folder / ".terraform").exists():
            self.tofu("init")
        self.tofu("apply", "-auto-approve", *options)

    def expect(self, *ports):
        found = [one["Service"] for one in self.api.get("health/service/db").json()]
        self.assertEqual([(one["Address"], one["Port"], one["Tags"]) for one in found],
                         [("10.0.0.5", port, ["primary"]) for port in ports])

    def expect_no_changes(self):
        self.assertIn("No changes.", self.tofu("plan"))

    def removals(self):
        return [one for one in self.node.get("/v1/events?service=db").json()["events"] if one["new_status"] is None]

    def create_and_change(self, text):
        """Also restarts the node, and returns the changed text."""
        self.apply(text)
        self.expect(5432)
        self.expect_no_changes()
        self.node.stop()
        self.node.start()
        self.expect(5432)
        self.expect_no_changes()
        changed = text.replace("5432", "5433")
        self.apply(changed)
        self.expect(5433)
        self.expect_no_changes()
        return changed

    def test_with_the_consul_provider(self):
        changed = self.create_and_change(WITH_PROVIDER)
        self.assertEqual(len(self.removals()), 1)
        self.api.put("catalog/deregister", {"Node": "db1"})
        self.expect()
        self.apply(changed)
        self.expect(5433)
        self.tofu("destroy", "-auto-approve")
        self.expect()

    def test_with_muster_apply(self):
        changed = self.create_and_change(WITH_APPLY)
        self.assertEqual(self.removals(), [])
        self.assertEqual(self.node.get("/v1/services/db/instances/d1").json()["check"]["kind"], "tcp")
        self.node.delete("/v1/services/db/instances/d1")
        self.expect()
        self.expect_no_changes()
        self.apply(changed, "-replace=terraform_data.instances")
        self.expect(5433)
        self.apply(changed.replace('"d1"', '"d2"'))
        self.expect(5433)
        self.api.register("db", Address="10.0.0.5", Port=1, Tags=["primary"])  # not Terraform's
        self.tofu("destroy", "-auto-approve")
        self.expect(1)

    def test_a_node_and_a_service_fail_as_the_guide_says(self):
        with self.assertRaisesRegex(AssertionError, "node does not exist"):
            self.apply(WITH_PROVIDER.partition("resource ")[0] + NODE_AND_SERVICE)


if __name__ == "__main__":
    unittest.main(verbosity=2)
