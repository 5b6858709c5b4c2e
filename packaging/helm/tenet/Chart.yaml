apiVersion: v2
name: tenet
description: A cluster of Tenet, the replicated key-value store that is compatible with etcd. It has TLS, users and a continuous backup.
# packaging/release.sh sets both to the version of the release.
version: 2026.1.0-dev
appVersion: 2026.1.0-dev
kubeVersion: ">=1.25.0-0"
keywords: [etcd, key-value, raft]
