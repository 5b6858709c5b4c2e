#!/usr/bin/env bash
# Gets every program that tests need, as far as this machine and this user can. Tests whose program is missing are skipped, and say so.
# Debian packages are installed only by root. Everything else goes into ~/.cache.
set -uo pipefail
cd "$(dirname "$0")" || exit 1
status=0
for what in etcd clients s3 field release-tools image-tools; do
  timeout 600 "./get-$what.sh" >/dev/null || { echo "get-all: eng/get-$what.sh did not get everything" >&2; status=1; }
done
exit $status
