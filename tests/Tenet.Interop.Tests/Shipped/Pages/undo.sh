# shellcheck shell=bash
clock 2026-12-24T17:40:00Z
member
tenetctl put /config/db 5432
stop_members
clock 2026-12-24T18:05:00Z
member
# The mistake is revision 111.
for _ in $(seq 3 110); do tenetctl put /other v >/dev/null; done
tenetctl put /config/db 5433
tenetctl put /config/later good
page 'Times' >watch.log &
eventually grep -x 5433 watch.log
grep -x 5432 watch.log
at_terminal page 'What changed, and how to undo it' >out
grep '111 .* changed  /config/db' out
says good tenetctl get /config/later
says 5432 tenetctl get /config/db
