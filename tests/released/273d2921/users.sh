# shellcheck shell=bash
# Users and roles.
member 1 --bcrypt-cost 4
tenetctl user add root:secret
tenetctl user grant-role root root
tenetctl user add app --interactive=false <<<first
tenetctl role add writer
tenetctl role grant-permission writer readwrite /app/ --prefix
tenetctl user grant-role app writer
tenetctl auth enable
says 'Status: true' tenetctl auth status --user root:secret
is OK tenetctl --user app:first put /app/a 1
exits 1 'permission denied' tenetctl --user app --password first put /other 1
tenetctl user passwd app --interactive=false --user root:secret <<<second
ETCDCTL_USER=app:second is 1 value /app/a
start watch tenetctl --user app:second watch /app/a --rev 1
eventually grep -q PUT watch.log
says app tenetctl top --totals --cluster --sort memory --user root:secret
says '1 connection' tenetctl disconnect user:app --cluster --user root:secret
tenetctl auth disable --user root:secret

says /app/ tenetctl role get writer
tenetctl role revoke-permission writer /app/ --prefix
is $'Role writer\nKV Read:\nKV Write:' tenetctl role get writer
tenetctl user revoke-role app writer
is $'User: app\nRoles:' tenetctl user get app
tenetctl role delete writer
tenetctl user delete app
is root tenetctl user list
is '' tenetctl role list
