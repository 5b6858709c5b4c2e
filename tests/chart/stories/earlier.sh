# shellcheck shell=bash disable=SC2034,SC2154
# The upgrade from the chart that made its users in a Job. It had no upkeep, which must stay off, and refused JSON calls with a user's certificate.
chart=earlier upkeep=0 json_answer='CommonName of client'
# shellcheck source=/dev/null
source "$here/stories/upgrade.sh"
