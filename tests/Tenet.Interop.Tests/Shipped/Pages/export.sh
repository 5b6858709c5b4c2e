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
