apiVersion: v2
name: etcd
description: etcd with the names, labels, paths and user that Bitnami's chart gives the release db. It has none of that chart's scripts.
version: 1.0.0
