#!/usr/bin/env bash
# Runs the first two commands of the README as they are printed, in a fresh clone. It is a job of ./dev long, and needs root.
# Their only variables are HOME, PATH, and those by which this machine reaches its packages.
#   usage: eng/test-readme.sh user|root
#   user   an ordinary user with an empty home, on a machine with only Debian's base system, git and the SDK
#   root   root, with all that this machine has. Its system directories are read-only
set -euo pipefail
cd "$(dirname "$0")/.."
who=${1:?usage: eng/test-readme.sh user|root}
address=http://127.0.0.1:2379

fail() { echo "test-readme: $*" >&2; exit 1; }

# Mounts and processes get namespaces of their own, so nothing of this outlives the script. The network stays, because the build needs its packages.
if (($# == 1)); then
  ((EUID == 0)) || fail "this needs root"
  [[ -z $(ss -Hltn 'sport = 2379 or sport = 2380') ]] || fail "the README's member needs the ports 2379 and 2380. Stop what listens there"
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  unshare --mount --pid --fork --mount-proc --kill-child eng/test-readme.sh "$who" "$work"
  exit
fi
work=$2
chmod 0755 "$work"
sdk=$(dirname "$(realpath "$(command -v dotnet)")")
cp "$(command -v curl)" "$work/curl"

# Changes count before they are committed.
mkdir "$work/tenet"
git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$work/tenet"
cd "$work/tenet"
git init -q
git add .
git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm sources

# Behind a firewall, NuGet waits for minutes for revocation lists unless it is told to stay offline.
mapfile -t network < <(env | grep -iE '^(https?_proxy|no_proxy|NUGET_CERT_REVOCATION_MODE)=')
if [[ $who == user ]]; then
  mkdir "$work/home" "$work/bin"
  dpkg-query -W -f '${Priority} ${binary:Package}\n' | awk '$1 == "required" { print $2 }' | xargs dpkg-query -L git |
    grep -E '^(/usr)?/bin/' | xargs cp -an -t "$work/bin"
  ln -s mawk "$work/bin/awk"
  mount --bind "$work/bin" /usr/bin
  chown -R 65534:65534 "$work/home" "$work/tenet"
  as=(setpriv --reuid 65534 --regid 65534 --clear-groups env -i "${network[@]}" "HOME=$work/home" "PATH=/usr/bin:$sdk")
else
  for directory in /usr /etc /var; do mount --rbind -o ro $directory $directory; done
  as=(env -i "${network[@]}" "HOME=$HOME" "PATH=$PATH")
fi

# block NUMBER: a block of commands of the README.
block() { awk -v wanted="$1" '/^```/ { inside = $0 == "```sh" && ++count == wanted; next } inside' README.md; }
get() { "$work/curl" -fsS --noproxy '*' --max-time 10 "$@"; }

"${as[@]}" bash -ec "$(block 1)" &>"$work/member.log" &
member=$!
until get $address/readyz &>/dev/null; do
  kill -0 $member || fail "the member has ended: $(cat "$work/member.log")"
  sleep 1
done
get $address/v3/kv/put --data '{"key": "YQ==", "value": "Yg=="}' | grep '"revision":"2"'
echo "The member served after $SECONDS s."

SECONDS=0
"${as[@]}" bash -ec "$(block 2)"
((SECONDS <= 600)) || fail "the tests took $SECONDS s. They must end within 10 minutes"
[[ -z $("${as[@]}" git status --porcelain) ]] || fail "the commands changed the checkout: $("${as[@]}" git status --porcelain)"
