# shellcheck shell=bash
clock '11 minutes ago'
member
tenetctl put /app/name before
stop_members
clock now
member
tenetctl put /app/name after
page 'Export'
grep after app.yaml
grep before before.json
tenetctl del /app/name
at_terminal page 'Import' >out
says after tenetctl get /app/name
grep /production/name out
printf 'Shop:\n  Discount: 5\n  Admins: [ann, bob, eve]\n' >shop.yaml
tenetctl import shop.yaml --prefix /app/settings/ --yes
printf 'Shop:\n  Discount: 7\n  Admins: [ann, bob]\n' >shop.yaml
at_terminal page 'Make a prefix equal to a file' >out
grep '0 to create, 1 to change, 1 to delete, 2 equal' out
tenetctl import shop.yaml --prefix /app/settings/ --prune --check
