#!/usr/bin/env bash
# Runs the tests that a Python client's authors wrote, against one member.
#   usage: tests/clients/suite.sh etcd3gw|tooz
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/clients/common.sh
source tests/clients/common.sh
isolate tests/clients/suite.sh "$@"

# Both suites skip what they cannot run, so each has the number of tests that pass with etcd.
case ${1:-} in
  etcd3gw) passes=23 tests=(etcd3gw/tests/test_etcd3gw.py) ;;
  tooz) passes=62 tests=(tooz/tests/test_coordination.py::TestAPI tooz/tests/test_partitioner.py::TestPartitioner) ;;
  *) fail "name a suite: etcd3gw or tooz" ;;
esac

start_member --name "$1"
cd "$tools/python/usr/lib/python3/dist-packages"
TOOZ_TEST_URL="etcd3+$url?api_version=v3" /usr/bin/python3 -B -m pytest -p no:cacheprovider --verbose -rfs --timeout 60 "${tests[@]}" | tee "$work/report"
tail -1 "$work/report" | grep -q " $passes passed" || fail "$passes tests must pass, as with etcd"
