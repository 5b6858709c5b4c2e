"""A member for ARM raises its limit of open files, and serves more clients than a pod of containerd would allow it."""
import resource
import subprocess
import tempfile

from gateway import Gateway, until
from programs import POD_FILES, QEMU_ARM, program

CLIENTS = 1500
_, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
assert hard_limit > 2 * CLIENTS, f"the hard limit of open files is only {hard_limit}. Raise it with ulimit -n"
resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
subprocess.Popen([*POD_FILES, *QEMU_ARM, program("arm64"), "--log-level=error", f"--data-dir={tempfile.mkdtemp()}"])

clients = [Gateway(2379) for _ in range(CLIENTS)]
until("the member serves", clients[0].revision)
for number, client in enumerate(clients):
    client.put(f"k/{number}", b"v")
open_files = clients[0].metric("process_open_fds")
assert open_files > CLIENTS, f"the member has closed connections, and has only {open_files:.0f} open files"
print(f"a member with a soft limit of 1,024 open files served {CLIENTS} clients at once")
