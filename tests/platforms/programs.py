"""Where the programs of each processor are, and how those for ARM run on this machine."""
import os
import pathlib

CACHE = pathlib.Path.home() / ".cache"
ETCD = pathlib.Path(os.environ.get("TENET_ETCD_DIR", CACHE / "tenet-etcd")) / "sid/etcd"

# The Cortex-A53 has only ARMv8.0, the oldest architecture that the programs promise to run on.
QEMU_ARM = ["qemu-aarch64", "-cpu", "cortex-a53", "-L", str(CACHE / "tenet-arm/root")]
# The soft limit of open files that containerd 2 gives a pod.
POD_FILES = ["prlimit", "--nofile=1024:"]


def program(architecture: str, name: str = "tenet") -> pathlib.Path:
    variable = {"amd64": "TENET_PROGRAMS", "arm64": "TENET_ARM_PROGRAMS"}[architecture]
    assert os.environ.get(variable), f"{variable} must name the programs for {architecture}. ./dev long sets it"
    return pathlib.Path(os.environ[variable], name, name).resolve()
