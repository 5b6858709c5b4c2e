"""Writes through each member and watches at each member with Python's gRPC, until it is killed.

Prints "put ADDRESS KEY REVISION" for each acknowledged write and "event ADDRESS KEY REVISION" for each event with the right value.
Prints "watching ADDRESS" for each new watch.
"""
import itertools
import queue
import random
import sys
import threading
import time
from pathlib import Path

import grpc
from etcd3 import etcdrpc

ca, certificate, key, user, password, prefix, value_bytes, *addresses = sys.argv[1:]
credentials = grpc.ssl_channel_credentials(Path(ca).read_bytes(), Path(key).read_bytes(), Path(certificate).read_bytes())
options = [("grpc.enable_http_proxy", 0), ("grpc.initial_reconnect_backoff_ms", 300), ("grpc.max_reconnect_backoff_ms", 1000), ("grpc.max_receive_message_length", -1)]
# Each writer adds at most 100 KB a second, because the test compares all values at its end.
pause = max(0.1, int(value_bytes) / 100_000)
printing = threading.Lock()


def say(*words):
    with printing:
        sys.stdout.write(" ".join(map(str, words)) + "\n")
        sys.stdout.flush()


def value_of(name):
    return random.Random(name).randbytes(int(value_bytes))


def logged_in(channel, address, work):
    """Calls work with a token, and again with a new one after each failure: a member that restarts forgets its tokens."""
    login = etcdrpc.AuthenticateRequest(name=user, password=password)
    while True:
        try:
            token = etcdrpc.AuthStub(channel).Authenticate(login, timeout=30, wait_for_ready=True).token
            work([("token", token)])
        except grpc.RpcError as failure:
            say("failed", address, failure.code(), failure.details())
        time.sleep(0.2)


def write(channel, address):
    numbers = itertools.count()

    def put(metadata):
        for number in numbers:
            name = f"{prefix}{address}/{number}"
            answer = etcdrpc.KVStub(channel).Put(etcdrpc.PutRequest(key=name.encode(), value=value_of(name)), timeout=30, metadata=metadata)
            say("put", address, name, answer.header.revision)
            time.sleep(pause)

    logged_in(channel, address, put)


def watch(channel, address):
    seen = 0

    def follow(metadata):
        nonlocal seen
        say("watching", address)
        create = etcdrpc.WatchCreateRequest(key=prefix.encode(), range_end=prefix[:-1].encode() + b"0", start_revision=seen + 1)
        requests = queue.SimpleQueue()
        requests.put(etcdrpc.WatchRequest(create_request=create))
        answers = etcdrpc.WatchStub(channel).Watch(iter(requests.get, None), metadata=metadata)
        try:
            for answer in answers:
                if answer.canceled:
                    say("canceled", address, answer.cancel_reason)
                    return
                for event in answer.events:
                    seen = event.kv.mod_revision
                    name = event.kv.key.decode()
                    say("event" if event.kv.value == value_of(name) else "damaged", address, name, seen)
        finally:
            requests.put(None)
            answers.cancel()

    logged_in(channel, address, follow)


for member in addresses:
    connection = grpc.secure_channel(member, credentials, options)
    for job in (write, watch):
        threading.Thread(target=job, args=(connection, member)).start()
