"""One life of a cluster: that of a seed, or an upgrade."""
import os
import pathlib
import random
import re
import sys

from hosts import Network, say
from model import Cluster
from operations import OPERATIONS, Operator
from upgrade import UPGRADES


def live(seed, logs):
    dice = random.Random(seed)
    # Any 16 seeds in a row have every combination.
    has_archive, has_standby, has_audit_log, ipv6 = (bool(seed * 7 >> bit & 1) for bit in range(4))
    say(f"seed {seed}: {has_archive=} {has_standby=} {has_audit_log=} {ipv6=}")
    cluster = Cluster(Network(logs, ipv6))
    operator = Operator(cluster, dice, interruptions=0.25)
    operator.found(dice.choice([2, 3, 3]), has_archive, has_audit_log, has_standby, pause=0.5)
    cluster.check()
    for step in range(int(os.environ["LIFE_STEPS"])):
        weights = {method: weight for method, weight, when in OPERATIONS if when(cluster) and re.fullmatch(os.environ.get("LIFE_ONLY", ".*"), method.__name__)}
        if not weights:
            break
        say(f"step {step + 1}: voters {cluster.voters}, standby {cluster.standby}")
        dice.choices(list(weights), weights.values())[0](operator)
        cluster.check()
    while cluster.forks:
        operator.come_back()
        cluster.check()
    say(f"{len(cluster.application.acknowledged)} acknowledged writes are there, and {len(cluster.withdrawn)} withdrawn files are refused")


if sys.argv[1] in UPGRADES:
    UPGRADES[sys.argv[1]](pathlib.Path(sys.argv[2]))
else:
    live(int(sys.argv[1]), pathlib.Path(sys.argv[2]))
