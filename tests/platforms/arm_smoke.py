"""eng/smoke.sh with the programs for ARM, and with the limit of open files that a pod of containerd has."""
import pathlib
import subprocess
import tempfile

from programs import POD_FILES, QEMU_ARM, program

folder = pathlib.Path(tempfile.mkdtemp())
for name in "tenet", "tenetctl", "tenetutl":
    (folder / name).symlink_to(program("arm64", name))
subprocess.run([*POD_FILES, pathlib.Path(__file__).parents[2] / "eng/smoke.sh", folder, *QEMU_ARM], check=True)
print("every step of the smoke test has passed")
