"""A virtual machine with Debian's kernel and one member. It is emulated in software, reaches nothing, and has one port forwarded from loopback."""
import pathlib
import re
import shutil
import subprocess
import tempfile
from typing import Optional

from gateway import MIB, Gateway, until
from programs import CACHE, program

PORT = 2379
# The command, the console and the size of a page. Nehalem is the oldest processor that the programs promise to run on. The Cortex-A76 has pages of 16 KiB.
MACHINES = {
    "amd64": (["qemu-system-x86_64", "-cpu", "Nehalem"], "ttyS0", 4),
    "arm64": (["qemu-system-aarch64", "-machine", "virt", "-cpu", "cortex-a76"], "ttyAMA0", 16),
}


class Guest:
    def __init__(self, architecture: str, file_system: str, cores: int = 1) -> None:
        self._architecture, self._file_system, self._cores = architecture, file_system, cores
        self._files = CACHE / "tenet-guests" / architecture
        self._folder = pathlib.Path(tempfile.mkdtemp())
        self._console = self._folder / "console"
        self._commands = 0

        root = shutil.copytree(self._files / "root", self._folder / "root", symlinks=True)
        shutil.copy(program(architecture), root / "usr/bin")
        shutil.copy(pathlib.Path(__file__).with_name("guest-init.sh"), root / "init")
        subprocess.run("find . | cpio --quiet --create --format=newc >../initramfs", shell=True, cwd=root, check=True)
        with (self._folder / "disk").open("wb") as disk:
            disk.truncate(2048 * MIB)
        subprocess.run([f"/usr/sbin/mkfs.{file_system}", "-q", disk.name], stdout=subprocess.DEVNULL, check=True)

    def __enter__(self) -> "Guest":
        return self

    def __exit__(self, failure: Optional[type], *_: object) -> None:
        if failure:
            print("--- the guest's console", *self.console().splitlines()[-40:], sep="\n")
        self.cut_power()

    def boot(self) -> None:
        command, console, page_kibibytes = MACHINES[self._architecture]
        with self._console.open("wb") as output:
            self._qemu = subprocess.Popen(
                # With a thread for each core, qemu can run a stale translation of code that the kernel has patched. The kernel then panics on an int3.
                [*command, "-accel", "tcg,thread=single", "-smp", str(self._cores), "-m", "1024", "-nodefaults", "-display", "none", "-serial", "stdio", "-no-reboot",
                 "-kernel", self._files / "kernel", "-initrd", self._folder / "initramfs",
                 "-append", f"console={console} quiet panic=-1 mitigations=off no_timer_check cryptomgr.notests file_system={self._file_system}",
                 # This machine keeps its power, so qemu need not flush the image.
                 "-drive", f"file={self._folder}/disk,format=raw,if=virtio,cache=unsafe",
                 "-netdev", f"user,id=net,restrict=on,hostfwd=tcp:127.0.0.1:{PORT}-:{PORT}", "-device", "virtio-net-pci,netdev=net,romfile=",
                 "-device", "virtio-rng-pci"],
                stdin=subprocess.PIPE, stdout=output, stderr=output, bufsize=0)
        self._answer(0)
        assert self.sh("awk '/^KernelPageSize/ {print $2; exit}' /proc/self/smaps") == str(page_kibibytes), f"the pages do not have {page_kibibytes} KiB"

    def cut_power(self) -> None:
        """All is lost that the guest's kernel has not handed to its disk."""
        self._qemu.kill()
        self._qemu.wait()

    def console(self) -> str:
        """What the kernel and the member have written since the boot."""
        return self._console.read_text(errors="replace")

    def sh(self, command: str) -> str:
        """Runs one line in /sys/fs/cgroup. It must succeed."""
        self._commands += 1
        self._qemu.stdin.write(f"{self._commands} {command}\n".encode())
        status, output = self._answer(self._commands)
        assert status == "0", f"{command}: {output}"
        return output

    def _answer(self, number: int) -> tuple[str, ...]:
        def find() -> Optional[re.Match[str]]:
            assert self._qemu.poll() is None, "the guest has ended"
            return re.search(rf"<<{number} (\d+) (.*?)>>", self.console(), re.DOTALL)
        return until("the guest answers", find).groups()

    def start_member(self, *flags: str) -> Gateway:
        """Starts it in the cgroup pod/member, and waits until it serves."""
        start = len(self.console())
        command = f"tenet --data-dir=/data/member --listen-client-urls=http://10.0.2.15:{PORT} --advertise-client-urls=http://10.0.2.15:{PORT} {' '.join(flags)}"
        self.sh(f"{{ (echo 0 >pod/member/cgroup.procs && exec {command}); echo the member has ended with $?; }} >/dev/console 2>&1 &")
        member = Gateway(PORT)

        def serves() -> int:
            assert "the member has ended" not in self.console()[start:], "the member does not start"
            return member.revision()
        until("the member serves", serves)
        return member

    def stop_member(self) -> None:
        start = len(self.console())
        self.sh("kill $(cat pod/member/cgroup.procs)")
        until("the member ends", lambda: "the member has ended" in self.console()[start:])
