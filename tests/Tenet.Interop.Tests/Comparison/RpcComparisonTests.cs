using System.Text;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Comparison;

/// <summary>The same calls to real etcd and to Tenet: every call there is, good and bad input, and who may call it.</summary>
public sealed class RpcComparisonTests(ITestOutputHelper output)
{
    [InteropFact]
    public Task Every_call_is_answered_alike() => CompareAsync(Binaries.NewEtcd, RpcScript.WithoutAuth());

    [InteropFact]
    public Task Every_call_of_every_user_is_answered_alike_with_auth_enabled() => CompareAsync(Binaries.NewEtcd, RpcScript.WithAuth());

    [InteropTheory]
    [NewerEtcdData("Etcd36", false)]
    [NewerEtcdData("Etcd36", true)]
    [NewerEtcdData("Etcd37", false)]
    [NewerEtcdData("Etcd37", true)]
    [Trait("Run", "Long")]
    public Task Every_call_is_answered_as_by_a_newer_etcd(string etcd, bool auth) =>
        CompareAsync(Composition.Program(etcd), auth ? RpcScript.WithAuth() : RpcScript.WithoutAuth());

    private async Task CompareAsync(ServerBinary reference, IReadOnlyList<Exchange> script)
    {
        using Scratch scratch = new();
        await using ServerProcess etcd = await ServerProcess.StartAsync(reference, scratch["etcd"]);
        await using ServerProcess subject = await ServerProcess.StartAsync(Binaries.Subject, scratch["subject"], SameVersionAs(reference));
        if (!reference.IsEtcd35)
            await Task.WhenAll(StorageFollowsAsync(etcd, reference), StorageFollowsAsync(subject, reference));
        Task<List<string>> expected = new RpcPlayer(etcd) { ShowsNewerFields = !reference.IsEtcd35 }.PlayAsync(script);
        Task<List<string>> actual = new RpcPlayer(subject) { ShowsNewerFields = !reference.IsEtcd35 }.PlayAsync(script);
        await Task.WhenAll(expected, actual);
        StringBuilder differences = new();
        int accepted = 0;
        for (int i = 0; i < script.Count; i++)
        {
            if (expected.Result[i] == actual.Result[i])
                continue;
            if (AcceptedDifferences.Reason(reference, script[i], expected.Result[i], actual.Result[i]) is { } reason)
            {
                accepted++;
                output.WriteLine($"accepted: {script[i].Method}: etcd says '{expected.Result[i]}', Tenet '{actual.Result[i]}': {reason}");
                continue;
            }

            differences.AppendLine(
                $"=== {i} {script[i].User} {script[i].Method} {string.Join(' ', script[i].Requests(new Learned()).Select(static request => request.ToString()))}\n--- etcd\n{expected.Result[i]}\n--- {subject.Binary}\n{actual.Result[i]}");
        }

        output.WriteLine($"{script.Count} calls of {script.Select(static exchange => exchange.Method).Distinct().Count()} kinds compared, {accepted} accepted differences");
        Assert.True(differences.Length == 0, differences.ToString());
    }

    private static string[] SameVersionAs(ServerBinary etcd) => etcd.IsEtcd35 ? [] : [$"--cluster-version={etcd.EtcdRelease}"];

    /// <summary>The status names the storage version, which a new member sets a moment after it serves.</summary>
    private static Task StorageFollowsAsync(ServerProcess server, ServerBinary etcd) =>
        Eventually.TrueAsync($"{server.Binary} has storage version {etcd.EtcdRelease}", async _ =>
            (await server.Client.StatusAsync()).Value.StorageVersion == $"{etcd.EtcdRelease}.0");
}
