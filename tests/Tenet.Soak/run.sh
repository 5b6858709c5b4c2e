#!/usr/bin/env bash
# Runs a soak with the programs in TENET_PROGRAMS, or compiles them first. Needs root. README.md says what it does.
#   usage: tests/Tenet.Soak/run.sh [MINUTES] [--seed N]
set -euo pipefail
refuse() { echo "soak: $*" >&2; exit 2; }
usage='usage: ./dev soak [MINUTES] [--seed N]'
minutes=60 seed=$RANDOM
while (($# > 0)); do
  case $1 in
    --seed) seed=${2:-} && shift && [[ $seed =~ ^[0-9]{1,18}$ ]] || refuse "--seed needs a number. $usage" ;;
    -h | --help) echo "$usage" && exit 0 ;;
    *) minutes=$1 ;;
  esac
  shift
done
# The checkers keep every call in memory.
if ! [[ $minutes =~ ^[1-9][0-9]{0,2}$ ]] || ((minutes > 360)); then refuse "'$minutes' is not a number of minutes from 1 to 360. $usage"; fi
((EUID == 0)) || refuse "this needs root, for network namespaces and loop devices"
for tool in nft mkfs.ext4 curl; do command -v $tool >/dev/null || refuse "this needs $tool. Run: ./dev tools firewall clients"; done
[[ -z ${TENET_PROGRAMS:-} ]] || TENET_PROGRAMS=$(realpath -m "$TENET_PROGRAMS")
cd "$(dirname "$0")/../.."
[[ -n ${TENET_PROGRAMS:-} ]] || eng/publish.sh
export TENET_PROGRAMS=${TENET_PROGRAMS:-$PWD/artifacts/publish}
[[ -x $TENET_PROGRAMS/tenet/tenet ]] || refuse "$TENET_PROGRAMS has no tenet/tenet. Run ./dev publish"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
dotnet build tests/Tenet.Soak -c Release -v q -clp:NoSummary
# A copy, so that a build during the run does not replace it.
cp -r artifacts/bin/Tenet.Soak/release "$scratch/soak"
results=$PWD/artifacts/soak/$seed
rm -rf "$results"
mkdir -p "$results"
# The namespaces take all processes, links and mounts with them, and also the names of the machines' namespaces.
mkdir -p /run/netns
TMPDIR=$scratch unshare --net --mount --pid --kill-child --mount-proc sh -ec 'mount -t tmpfs none /run/netns; exec "$@"' sh \
  dotnet "$scratch/soak/Tenet.Soak.dll" "$minutes" "$seed" "$scratch" "$results"
