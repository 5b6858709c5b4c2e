# shellcheck shell=bash
# Keys, leases, locks and watches, also through the proxies.
member 1
is OK tenetctl put greeting hello
is $'greeting\nhello' tenetctl get greeting
is greeting tenetctl get --prefix "" --keys-only
printf piped | tenetctl put other
is cGlwZWQ= json kvs.0.value tenetctl get other
says SUCCESS tenetctl txn <<<$'value("greeting") = "hello"\n\nput greeting bye\n\n'
is bye value greeting
is hello value greeting --rev 2
is 1 tenetctl del other
start watch tenetctl watch greeting --rev 1
eventually is $'PUT\ngreeting\nhello\nPUT\ngreeting\nbye' cat watch.log
is 'compacted revision 4' tenetctl compaction 4 --physical
exits 1 compacted tenetctl get greeting --rev 2

lease=$(tenetctl lease grant 600 | cut -d' ' -f2)
tenetctl put --lease="$lease" here now
says "$lease" tenetctl lease list
says 'attached keys([here])' tenetctl lease timetolive "$lease" --keys
says 'TTL(600)' tenetctl lease keep-alive --once "$lease"
tenetctl lease revoke "$lease"
is '' value here

is alone tenetctl lock a-name -- echo alone
exits 7 '' tenetctl lock a-name -- sh -c 'exit 7'
start elect tenetctl elect chair me
eventually is me value chair/ --prefix

start proxy tenet grpc-proxy start --listen-addr "127.0.0.1:$(port 2)" --endpoints "$(url 1)" --namespace greet
eventually at 2 is bye value ing
start gateway tenet gateway start --listen-addr "127.0.0.1:$(port 3)" --endpoints "127.0.0.1:$(port 1)"
eventually at 3 is bye value greeting
member 4
start mirror tenetctl make-mirror --prefix greet --dest-prefix meet "$(url 4)"
eventually at 4 is bye value meeting
start console tenetctl console --port "$(port 5)"
eventually grep -q "http://[^ ]*:$(port 5)" console.log
says '<html' curl --silent --fail --compressed --header 'Accept: text/html' --noproxy '*' "$(grep -om1 "http://[^ ]*:$(port 5)[^ ]*" console.log)"
