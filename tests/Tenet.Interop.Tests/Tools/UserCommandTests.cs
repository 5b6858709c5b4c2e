using Tenet.Interop.Tests.Faults;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Tools;

/// <summary>The command that <c>lock</c> or <c>watch</c> runs: which program it is, what it gets, and when it ends.</summary>
public sealed class UserCommandTests : IDisposable
{
    private const string WhatEtcdDoes = "etcdctl has no contexts, and leaves its command running";

    private readonly Scratch _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task It_is_the_program_that_a_shell_would_run()
    {
        // A file tenetctl is beside the tool too.
        string output = await RunAsync("""
            mkdir -p plain directory/tenetctl path
            for place in . plain path; do printf '#!/bin/sh\necho %s; exit 3\n' $place > $place/tenetctl; done
            chmod +x tenetctl path/tenetctl
            PATH=$PWD/plain:$PWD/directory:$PWD/path:$PATH
            "${ctl[@]}" lock l -- tenetctl
            "${ctl[@]}" lock l -- ./tenetctl
            "${ctl[@]}" watch l/ --prefix --rev 1 -- tenetctl | tail -1
            """);
        Assert.Equal("path\n.\npath\n", output);
    }

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task Its_arguments_arrive_byte_for_byte()
    {
        string output = await RunAsync("""
            words=("$(printf %b "$(printf '\\0%o' $(seq 255))")" '' $'caf\xe9\n\n' "it's \$HOME \`id\` * \\c \\0101" 'é' $'\xef\xbf\xbd' -n)
            printf '%s\0' "${words[@]}" > typed
            "${ctl[@]}" lock l -- printf '%s\0' "${words[@]}" | cmp - typed && echo same
            """);
        Assert.Equal("same\n", output);
    }

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task It_inherits_the_typed_context_whatever_the_variables_say()
    {
        string output = await RunAsync("""
            "${tool[@]}" context add prod --endpoints "$nowhere" >/dev/null
            "${tool[@]}" context add staging --endpoints "$endpoint" >/dev/null
            "${tool[@]}" context use prod >/dev/null
            "${tool[@]}" --context staging lock l -- "${tool[@]}" put site staging
            export ETCDCTL_ENDPOINTS=$nowhere ETCDCTL_CONTEXT=prod
            "${tool[@]}" --context staging lock l -- "${tool[@]}" get site --print-value-only
            "${tool[@]}" --context staging watch site --rev 1 -- sh -c '"$@"; exit 1' sh "${tool[@]}" del site | tail -1
            """);
        Assert.Equal("OK\nstaging\n1\n", output);
    }

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task It_inherits_typed_endpoints_unless_it_names_its_own()
    {
        string output = await RunAsync("""
            "${tool[@]}" context add prod --endpoints "$nowhere" >/dev/null
            "${tool[@]}" context use prod >/dev/null
            "${ctl[@]}" lock l -- "${tool[@]}" put site staging
            ETCDCTL_CONTEXT=prod "${ctl[@]}" lock l -- "${tool[@]}" get site --print-value-only
            "${ctl[@]}" lock l -- "${ctl[@]}" del site
            "${ctl[@]}" lock l -- "${tool[@]}" --context prod --command-timeout 1s get site 2>&1 | grep -q "$nowhere" && echo prod
            """);
        Assert.Equal("OK\nstaging\n1\nprod\n", output);
    }

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task It_gets_the_input_and_nothing_that_was_typed_is_dropped()
    {
        string output = await RunAsync("""
            echo piped | "${ctl[@]}" lock l -- cat
            "${ctl[@]}" lock l --wait 0 -- $unset; echo $?
            printf '\nput a 1\n\n\nput b 1\n\n' | "${ctl[@]}" txn; echo $?
            "${ctl[@]}" get a
            """);
        Assert.Equal("piped\n128\n3\n", output);
    }

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task It_gets_the_request_to_end_and_has_the_lock_until_its_children_have_ended()
    {
        string output = await RunAsync("""
            echo 'trap "touch asked" TERM; touch begun; for i in $(seq 1200); do [ -e release ] && break; sleep 0.05; done; touch done' > step
            for signal in TERM HUP; do
              rm -f begun asked release done
              "${ctl[@]}" lock l -- sh -c 'sh step; echo went on' &
              appears begun; kill -$signal $!; appears asked
              "${ctl[@]}" lock l --wait 0 -- true; echo $?
              touch release; wait $!; echo $? $(ls done)
            done
            """);
        Assert.Equal("75\n255 done\n75\n255 done\n", output);
    }

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task It_ends_when_the_tool_is_killed()
    {
        // The pipe is open as long as the command lives.
        string output = await RunAsync("""
            for word in plain $'\xe9'; do
              rm -f begun
              { "${ctl[@]}" lock "l$RANDOM" -- sh -c 'touch begun; for i in $(seq 400); do sleep 0.05; done; echo outlived' "$word" & appears begun; kill -KILL $!; } | cat
              ls begun
            done
            """);
        Assert.Equal("begun\nbegun\n", output);
    }

    private async Task<string> RunAsync(string script)
    {
        Directory.CreateDirectory(_scratch["work"]);
        await using ServerProcess member = await ServerProcess.StartAsync(Binaries.Subject, _scratch["data"], []);
        ServerBinary tool = Binaries.Built("tenetctl");
        string program = string.Join(' ', tool.Prefix.Prepend(tool.FileName).Select(static word => $"'{word}'"));
        string start = $$"""
            cd '{{_scratch["work"]}}'
            export TENET_CONTEXTS=$PWD/contexts
            endpoint={{member.Endpoint}} nowhere=127.0.0.1:{{Ports.Next()}}
            tool=({{program}} --dial-timeout 30s --command-timeout 30s)
            ctl=("${tool[@]}" --endpoints "$endpoint")
            appears() { for i in $(seq 1200); do [[ -e $1 ]] && return; sleep 0.05; done; echo "no $1"; }
            """;
        return (await Tool.RunAsync("bash", ["-c", $"{start}\n{script}"])).Output;
    }
}
