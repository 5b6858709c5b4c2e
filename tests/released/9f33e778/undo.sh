# shellcheck shell=bash
# The history, and rollbacks of selected changes.
member 1 --bcrypt-cost 4 --audit-log audit.json
tenetctl put /config/db 5432
tenetctl put /config/mail smtp
tenetctl del /config/mail
tenetctl put /config/db 5433
says /config/mail tenetctl history /config/ --deletions --limit 1
says '0 changed, 1 deleted' tenetctl diff --only 4
says smtp tenetctl export --only 4
tenetctl rollback --only 4 --yes
is $'5433\nsmtp' value /config/ --prefix
point=$(json from.point tenetctl diff --exact /config/db --since 3 --until 5)
tenetctl rollback --match '/*/db' --to "$point" --yes
is 5432 value /config/db
exits 1 'nothing is selected' tenetctl rollback /unused/ --only 4 --yes

for key in namespaces/shop pods/shop/web; do printf 'k8s\0' | tenetctl put "/registry/$key"; done
before=$(revision)
tenetctl del /registry/ --prefix
exits 1 --controllers-stopped tenetctl rollback --namespace shop --to "$before" --yes
says '2 deleted' tenetctl diff --namespace shop --from "$before" --show-secrets
tenetctl rollback --namespace shop --to "$before" --controllers-stopped --yes
is 2 json count tenetctl get /registry/ --prefix

echo '{"Db": {"Port": 1}}' >appsettings.json
echo 'MODE=fast' >.env
for file in appsettings.json .env; do tenetctl import $file --prefix app/ --yes; done
is $'app/Db/Port\n1\napp/MODE\nfast' tenetctl get app/ --prefix

tenetctl user add root:secret
tenetctl user grant-role root root
tenetctl auth enable
export ETCDCTL_USER=root:secret
tenetctl put /config/db wrong
tenetctl rollback /config/ --since 1 --author root --yes
is $'5432\nsmtp' value /config/ --prefix
eventually grep -q '"root"' audit.json
