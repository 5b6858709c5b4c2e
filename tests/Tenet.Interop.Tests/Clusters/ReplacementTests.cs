using System.Diagnostics;
using System.Text.Json;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Clusters;

/// <summary><c>tenetctl member replace</c>, with members of either kind.</summary>
public sealed class ReplacementTests
{
    [InteropTheory]
    [InlineData(Composition.TTT, "Tenet")]
    [InlineData(Composition.NNN, "Etcd3530")]
    [InlineData("Tenet", "Tenet")]
    [ThoroughData("Etcd3530", "Tenet")]
    [ThoroughData(Composition.TNN, "Tenet")]
    [Trait("Run", "Long")]
    public Task A_member_that_runs_is_replaced_by_one_command(string programs, string joining) =>
        Cluster.RunAsync(new(), Composition.Programs(programs), async cluster =>
        {
            // The leader is the hardest one: the cluster must get another before it goes.
            ClusterMember old = await cluster.LeaderAsync();
            await Services.FillAsync(old, "before", 20);
            ClusterMember added = cluster.NewMember(Composition.Programs(joining)[0]);

            await using ReplaceCommand command = new(old.ClientUrl, old.Name, added, "-w", "json");
            added.Launch(await command.InitialClusterAsync(), "existing");
            (int code, string output) = await command.EndAsync();
            Assert.True(code == 0, output);
            await old.Program.EndsAsync();
            cluster.Forget(old);

            string[] expected = [.. cluster.Members.Select(member => member.Name).Append(added.Name).Order(StringComparer.Ordinal)];
            using JsonDocument members = JsonDocument.Parse(command.Results);
            Assert.Equal(expected, members.RootElement.GetProperty("members").EnumerateArray().Select(member => member.GetProperty("name").GetString()!).Order(StringComparer.Ordinal));
            Assert.False((await added.StatusAsync()).IsLearner);
            Assert.NotNull(await Services.ReadAsync(added, "before/1", serializable: false));

            // The old name is unknown now, like a mistyped one.
            await using ReplaceCommand again = new(added.ClientUrl, old.Name, added);
            (code, output) = await again.EndAsync();
            Assert.True(code == 1, output);
            Assert.Contains("if you have replaced it, nothing is left to do", output, StringComparison.Ordinal);

            // A voter's peer URLs do not make it the replacement of another one.
            if (expected.FirstOrDefault(name => name != added.Name) is not { } other)
                return;
            await using ReplaceCommand mistaken = new(added.ClientUrl, other, added);
            (code, output) = await mistaken.EndAsync();
            Assert.True(code == 1, output);
            Assert.Equal(expected.Length, (await added.Client.MembersAsync()).Value.Members.Count);
        });

    [InteropTheory]
    [InlineData(Composition.TTT)]
    [ThoroughData(Composition.NNN)]
    [Trait("Run", "Long")]
    public Task A_dead_member_is_replaced_and_an_interrupted_command_continues(string programs) =>
        Cluster.RunAsync(new(), Composition.Programs(programs), async cluster =>
        {
            ClusterMember old = cluster.Members[0];
            ClusterMember other = cluster.Members[1];
            await Cluster.StopAsync(old);
            cluster.Forget(old);
            ClusterMember added = cluster.NewMember(old.Binary);

            await using (ReplaceCommand interrupted = new(other.ClientUrl, old.Name, added))
            {
                await interrupted.InitialClusterAsync();
                await interrupted.SignalAsync("INT");
                (int code, string output) = await interrupted.EndAsync();
                Assert.Equal(1, code);
                Assert.Contains("Run the same command again to continue", output, StringComparison.Ordinal);
            }

            await using (ReplaceCommand command = new(other.ClientUrl, old.Name, added))
            {
                added.Launch(await command.InitialClusterAsync(), "existing");
                (int code, string output) = await command.EndAsync();
                Assert.True(code == 0, output);
            }

            Assert.Equal(3, (await other.Client.MembersAsync()).Value.Members.Count(static member => !member.IsLearner));
        });

    [InteropFact]
    [Trait("Run", "Long")]
    public Task Nothing_is_changed_without_a_quorum_and_the_missing_members_are_named() =>
        Cluster.RunAsync(new(), Composition.Programs(Composition.TTT), async cluster =>
        {
            ClusterMember left = cluster.Members[2];
            await Cluster.StopAsync(cluster.Members[0]);
            await Cluster.StopAsync(cluster.Members[1]);
            await using ReplaceCommand command = new(left.ClientUrl, cluster.Members[0].Name, cluster.NewMember(left.Binary), "--command-timeout", "5s");
            (int code, string output) = await command.EndAsync();
            Assert.Equal(1, code);
            Assert.Contains("a replacement needs 2 healthy voting members of 3, and has 1. No answer from ", output, StringComparison.Ordinal);
            Assert.Contains($"{cluster.Members[1].Name} ({cluster.Members[1].ClientUrl})", output, StringComparison.Ordinal);
        });

    /// <summary>The command, while it runs.</summary>
    private sealed class ReplaceCommand : IAsyncDisposable
    {
        private readonly Process _process;
        private readonly Lock _lock = new();
        private string _said = "";

        public ReplaceCommand(string endpoint, string old, ClusterMember added, params string[] more)
        {
            ServerBinary tool = Binaries.Built("tenetctl");
            _process = Tool.Start(tool.FileName, [.. tool.Prefix, "--endpoints", endpoint, "member", "replace", old, "--peer-urls", added.PeerUrl, "--name", added.Name, .. more]);
            _process.ErrorDataReceived += (_, line) => Hear(line.Data);
            _process.OutputDataReceived += (_, line) => Hear(line.Data, isResult: true);
            _process.BeginErrorReadLine();
            _process.BeginOutputReadLine();
        }

        /// <summary>The lines of standard output.</summary>
        public string Results { get; private set; } = "";

        /// <summary>The value of ETCD_INITIAL_CLUSTER, as soon as it is printed.</summary>
        public Task<string> InitialClusterAsync() => Eventually.GetAsync("the settings are printed", complaint =>
        {
            const string Variable = "ETCD_INITIAL_CLUSTER=\"";
            string said = _said;
            complaint.Text = said;
            string? line = said.Split('\n').FirstOrDefault(static line => line.StartsWith(Variable, StringComparison.Ordinal) && line.EndsWith('"'));
            return Task.FromResult(line?[Variable.Length..^1]);
        });

        public Task SignalAsync(string signal) => Tool.SignalAsync(_process.Id, signal);

        /// <summary>The exit code, and what was printed.</summary>
        public async Task<(int ExitCode, string Output)> EndAsync()
        {
            await _process.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(60));
            return (_process.ExitCode, _said);
        }

        public async ValueTask DisposeAsync()
        {
            if (!_process.HasExited)
                _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }

        private void Hear(string? line, bool isResult = false)
        {
            if (line is null)
                return;
            lock (_lock)
            {
                _said += line + "\n";
                if (isResult)
                    Results += line + "\n";
            }
        }
    }
}
