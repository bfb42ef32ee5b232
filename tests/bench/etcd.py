"""Runs Debian's etcd."""
from etcd_servers import cluster

__all__ = ["cluster"]
