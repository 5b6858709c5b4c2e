using System.Globalization;

namespace Tenet.Interop.Tests.Field;

/// <summary>Runs <c>python_grpc.py</c>, which writes through every member and has a watch at each of them.</summary>
internal sealed class PythonGrpc(Site site, FieldCluster cluster) : IFieldProgram
{
    public const string User = "python";
    public const string Prefix = "/python/";

    private const string Python = "/usr/bin/python3";

    // It has no common name, so only the login gives the program its rights.
    private readonly TestPair _pair = site.Issue(User, commonName: "");
    private RunningProgram? _program;

    public static string[] Needs => [Python, "/usr/lib/python3/dist-packages/grpc", "/usr/lib/python3/dist-packages/etcd3"];

    public Task StartAsync()
    {
        string script = Path.Combine(AppContext.BaseDirectory, "Field", "python_grpc.py");
        string[] settings = [site.RootCa, _pair.CertFile, _pair.KeyFile, User, FieldCluster.Password, Prefix, $"{site.LargeValue?.Length ?? 1000}"];
        _program = site.Start("python", Python, [script, .. settings, .. cluster.Members.Select(static member => member.Address)]);
        return WorksAsync();
    }

    /// <summary>Waits until each running member has acknowledged new writes, and its watch has reported them.</summary>
    public async Task WorksAsync()
    {
        foreach (FieldMember member in cluster.Running)
        {
            int before = Lines("put", member).Count;
            await Eventually.TrueAsync($"Python writes and watches at {member.Name}", _ =>
            {
                Assert.False(_program!.HasExited, "Python has ended");
                List<Write> puts = Lines("put", member);
                return Task.FromResult(puts.Count > before + 1 && Lines("event", member).Contains(puts[before + 1]));
            }, Site.WaitMax);
        }
    }

    public Task CheckAsync() => Write.CheckAsync(
        cluster,
        Prefix,
        [.. cluster.Members.SelectMany(member => Lines("put", member))],
        cluster.Members.Select(member => (Func<IReadOnlyList<Write>>)(() => Lines("event", member))));

    /// <summary>Waits until each member has refused two more of its writer's tokens. No watch may end meanwhile.</summary>
    public async Task OutlastTokensAsync()
    {
        int watches = Count("watching ");
        await Task.WhenAll(cluster.Members.Select(member =>
        {
            string refused = $"failed {member.Address} StatusCode.UNAUTHENTICATED";
            int wanted = Count(refused) + 2;
            return Eventually.TrueAsync($"tokens expire at {member.Name}", _ => Task.FromResult(Count(refused) >= wanted), Site.WaitMax);
        }));
        await WorksAsync();
        Assert.Equal(watches, Count("watching "));

        int Count(string text) => _program!.Log.Split(text).Length - 1;
    }

    private List<Write> Lines(string kind, FieldMember member)
    {
        string start = $"{kind} {member.Address} ";
        return
        [
            .. from line in _program!.Log.Split('\n')
               where line.StartsWith(start, StringComparison.Ordinal)
               let words = line.Split(' ')
               select new Write(words[2], long.Parse(words[3], CultureInfo.InvariantCulture)),
        ];
    }
}
