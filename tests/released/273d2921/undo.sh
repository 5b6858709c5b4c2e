# shellcheck shell=bash
# Differences, rollbacks, exports and imports.
member 1
tenetctl put /config/db 5432
tenetctl put /config/mail smtp
before=$(revision) second=$((EPOCHSECONDS + 1))
# Times of revisions are whole seconds.
eventually eval '((EPOCHSECONDS > second))'
tenetctl put /config/db 5433
tenetctl del /config/mail
tenetctl put /config/new 1
for moment in "$before" "@$second" "$(date -u -d "@$second" +%FT%TZ)" "$(date -d "@$second" '+%F %T')"; do
  is 5432 value /config/db --at "$moment"
done
start watch tenetctl watch /config/ --prefix --since "@$second"
eventually says $'PUT\n/config/db\n5433\nDELETE' cat watch.log
says '1 created, 1 changed, 1 deleted, 0 equal.' tenetctl diff /config/ --from "@$second"
is changed json changes.0.kind tenetctl diff "" --from "$before" --to $((before + 1)) --keys-only
exits 1 'required flag' tenetctl diff /config/

says '1 to create, 1 to change, 1 to delete' tenetctl rollback /config/ --to "$before" --dry-run --show 0
exits 1 'no terminal' tenetctl rollback /config/ --to "$before"
exits 128 'the prefix is empty' tenetctl rollback "" --to "$before" --yes
is 5433 value /config/db
undo=$(json outcome.undo tenetctl rollback /config/ --to "@$second" --yes)
is $'5432\nsmtp' value /config/ --prefix
says 'Nothing to write' tenetctl rollback /config/ --to "$before" --yes
says 'Nothing to write' tenetctl rollback /unused/ --to "$before" --yes
eval "$undo --yes"
is $'5433\n1' value /config/ --prefix

lease=$(tenetctl lease grant 600 | cut -d' ' -f2)
tenetctl put /held/lock mine --lease "$lease"
held=$(revision)
tenetctl rollback /held/ --to "$before" --keep-leased -y
is mine value /held/lock
tenetctl lease revoke "$lease"
tenetctl rollback /held/ --to "$held" -y
is '' value /held/lock
tenetctl rollback /held/ --to "$held" --restore-expired -y
is mine value /held/lock

tenetctl export /config/ -o app.yaml
tenetctl import app.yaml --strip-prefix /config/ --prefix /production/ --dry-run
is '' value /production/ --prefix
tenetctl import app.yaml --strip-prefix /config/ --prefix /production/ --yes
is $'5433\n1' value /production/ --prefix
tenetctl export /config/ --at "@$second" | tenetctl import - --only-new --yes
is $'5433\nsmtp\n1' value /config/ --prefix
says smtp tenetctl export --rev "$before" --format yaml
tenetctl get /config/db -w json | tenetctl import - --prefix /copy --yes
is 5433 value /copy/config/db
tenetctl import - --base64 bytes --yes <<<'{"/coded": "base64:aGk="}'
is hi value /coded
exits 3 'Nothing was written' tenetctl import - --yes <<<'{"/a": '
tenetctl compaction "$(revision)"
exits 1 compacted tenetctl rollback /config/ --to "$before" --yes
exits 1 compacted tenetctl export --rev "$before"
