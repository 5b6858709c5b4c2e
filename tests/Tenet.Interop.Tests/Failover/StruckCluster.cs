using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Interop.Tests.Field;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Failover;

/// <summary>Three members with client certificates on both ports, and with authentication. All else is the default. Each caller is root.</summary>
internal sealed class StruckCluster
{
    private const string Root = "root";

    private readonly Site _site;
    private readonly TenetClient _operator;

    public StruckCluster(Site site, ServerBinary[] programs)
    {
        _site = site;
        Caller = site.Issue(Root, Root);
        MemberTls tls = MemberTls.Of(site.Issue("member", "member"), site.IntermediateCa);
        MemberArguments[] founders = MemberArguments.Founders(programs.Length, site["data"], "https");
        Members = [.. founders.Zip(programs, (founder, program) => new StruckMember(site, program, founder with { ClientTls = tls, PeerTls = tls }))];
        _operator = Connect();
    }

    public IReadOnlyList<StruckMember> Members { get; }

    public TestPair Caller { get; }

    /// <summary>A client with all endpoints and the default timeouts.</summary>
    public TenetClient Connect()
    {
        TenetClient client = new(new TenetClientOptions
        {
            Endpoints = [.. Members.Select(static member => member.Url)],
            TrustedCaFile = _site.RootCa,
            CertFile = Caller.CertFile,
            KeyFile = Caller.KeyFile,
        });
        _site.AtEnd(() => client.DisposeAsync().AsTask());
        return client;
    }

    public async Task FoundAsync()
    {
        await Task.WhenAll(Members.Select(static member => member.StartAsync()));
        await LeaderAsync();
        await _operator.Auth.AddRoleAsync(Root);
        await _operator.Auth.AddUserAsync(Root);
        await _operator.Auth.GrantRoleAsync(Root, Root);
        await _operator.Auth.EnableAsync();
    }

    /// <summary>The leader that all members name.</summary>
    public Task<StruckMember> LeaderAsync() => UntilAsync("all members name one leader", async () =>
    {
        StatusResponse[] all = await Task.WhenAll(Members.Select(member => _operator.Maintenance.StatusAsync(member.Url)));
        return Members.Where((_, at) => Array.TrueForAll(all, status => status.Leader == all[at].Header.MemberId)).SingleOrDefault();
    });

    public Task MoveLeaderAsync(StruckMember target) => UntilAsync($"{target} leads", async () =>
    {
        if (await LeaderAsync() == target)
            return target;
        await _operator.Maintenance.MoveLeaderAsync((await _operator.Maintenance.StatusAsync(target.Url)).Header.MemberId);
        return null;
    });

    /// <summary>Each value that a key has had, and the members' hashes of all that. Nothing is ever compacted.</summary>
    public async Task<(ILookup<string, KeyValue> History, uint[] Hashes)> ReadHistoryAsync()
    {
        long last = (await _operator.Kv.PutAsync("end", "")).Revision;
        HashKVResponse[] hashes = await Task.WhenAll(Members.Select(member =>
            UntilAsync<HashKVResponse>($"{member} has revision {last}", async () => await _operator.Maintenance.HashKvAsync(member.Url, last))));
        List<KeyValue> history = [];
        using CancellationTokenSource limit = new(Site.WaitMax);
        await foreach (WatchEvent change in _operator.Watch.EventsAsync(KeyRange.Prefix(""), new WatchOptions { StartRevision = 1 }, limit.Token))
        {
            if (change.Item.ModRevision >= last)
                break;
            history.Add(change.Item);
        }

        return (history.ToLookup(static item => item.KeyText), [.. hashes.Select(static hash => hash.Hash)]);
    }

    private static Task<T> UntilAsync<T>(string what, Func<Task<T?>> attempt)
        where T : class => Eventually.GetAsync(what, async complaint =>
    {
        try
        {
            return await attempt();
        }
        catch (CallException failure)
        {
            complaint.Text = failure.Message;
            return null;
        }
    }, Site.WaitMax);
}

internal sealed class StruckMember(Site site, ServerBinary binary, MemberArguments arguments)
{
    public ServerBinary Binary => binary;

    public string Name => arguments.Name!;

    public string Url => arguments.ClientUrl;

    public RunningProgram Program { get; private set; } = null!;

    public Task StartAsync()
    {
        Program = site.Start(Name, binary, arguments.Build());
        return Program.ServesAsync(Site.WaitMax);
    }

    public override string ToString() => $"{Name} ({binary})";
}
