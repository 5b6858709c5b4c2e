#!/usr/bin/python3
"""usage: writer.py NAMESPACE SERVICE

Writes as an application does, with the certificate in this directory. Like kube-proxy, it connects only to ready endpoints of the Service.
For each acknowledged write, it prints the key and the seconds since the one before.
"""
import itertools
import json
import os
import ssl
import sys
import time
import urllib.request
from pathlib import Path

import grpc

namespace, service = sys.argv[1:]
api_server = os.environ["API_SERVER"]
node = Path(os.environ["NODE"])
admin = ssl.create_default_context(cafile=node / "ca.crt")
admin.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
admin.load_cert_chain(node / "admin.crt", node / "admin.key")
login = grpc.ssl_channel_credentials(*(Path(name).read_bytes() for name in ("ca.crt", "tls.key", "tls.crt")))


def ready_addresses():
    url = f"{api_server}/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices?labelSelector=kubernetes.io/service-name={service}"
    with urllib.request.urlopen(url, context=admin, timeout=30) as answer:
        slices = json.load(answer)["items"]
    return sorted(endpoint["addresses"][0] for one in slices for endpoint in one["endpoints"] or [] if endpoint["conditions"]["ready"])


def write_to(address):
    """Yields the acknowledged keys until a write fails."""
    host = f"[{address}]" if ":" in address else address
    with grpc.secure_channel(f"{host}:2379", login, [("grpc.ssl_target_name_override", f"{service}.{namespace}.svc")]) as channel:
        put = channel.unary_unary("/etcdserverpb.KV/Put")
        while True:
            key = f"/shop/{time.time_ns()}"
            try:
                # A PutRequest with only its first field.
                put(bytes([0x0A, len(key)]) + key.encode(), timeout=1)
            except grpc.RpcError as failure:
                print(time.strftime("%T"), address, failure.details(), file=sys.stderr)
                return
            yield key
            time.sleep(0.2)


last = None
for turn in itertools.count():
    addresses = ready_addresses()
    for written in write_to(addresses[turn % len(addresses)]) if addresses else []:
        now = time.monotonic()
        print(f"{written} {now - (last or now):.2f}", flush=True)
        last = now
    time.sleep(0.05)
