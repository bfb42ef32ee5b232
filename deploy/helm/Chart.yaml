apiVersion: v2
name: muster
description: A service registry for Eureka, Nacos and Consul clients and plain HTTP, as a cluster of equal nodes
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.25.0-0"
