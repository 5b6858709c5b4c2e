using System.Collections.Concurrent;
using Tenet.CommandLine;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>
/// Chooses whom to ask, and acts on each verdict (docs/spec/verdict.md). A cluster whose members are connected, and that has no former addresses, asks nobody.
/// Rounds may overlap, so that a dead address delays no news.
/// </summary>
internal sealed class VerdictKeeper(Machine machine, TimeProvider clock, CancellationToken cancellation)
{
    /// <summary>Former addresses are asked in each round for so long, and then once a minute.</summary>
    private static readonly TimeSpan ReturnIsLikely = TimeSpan.FromDays(30);

    /// <summary>A successor calls each second.</summary>
    private static readonly TimeSpan ListeningTime = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<Verdict> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The addresses that are known to lead to this process.</summary>
    private readonly ConcurrentDictionary<string, bool> _ownUrls = new();

    private readonly Recent<string, bool> _askedLately = new(clock, TimeSpan.FromMinutes(1));
    private readonly bool _wasOff = !machine.LastLeader.IsRecent;
    private HashSet<(string Url, long? ConnectedSince)> _connections = [];
    private bool _hasServingPeer;

    /// <summary>Completes when the member must not run.</summary>
    public Task<Verdict> Ended => _ended.Task;

    /// <summary>The addresses of <c>--peer</c>.</summary>
    private string[] Given => machine.Files.Text(MachineLayout.Peers)?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [];

    private IEnumerable<RecordedSuccession> Noticed => machine.Notices.Successors.Where(later => machine.Beside.GetValueOrDefault(later.ClusterId) != Beside.Kept);

    /// <summary>The stored verdict counts even if the round fails.</summary>
    public async Task AskAtStartAsync()
    {
        try
        {
            await LookAsync();
            await AskAsync(All, [.. Noticed], StoredVerdict.Read(machine.Files));
        }
        finally
        {
            if (StoredVerdict.Read(machine.Files) is { Standing: not Standing.Member } stored)
                _ended.TrySetResult(stored);
        }
    }

    /// <summary>
    /// Completes when the member may serve. A cluster that was off as a whole may have been replaced at addresses that it does not know, so it first waits
    /// for a call from there.
    /// </summary>
    public async Task ListenAsync()
    {
        if (_hasServingPeer || !_wasOff)
            return;
        await Task.Delay(ListeningTime, clock, cancellation);
        await Task.WhenAll(AskAllAsync(), AskCallersAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Ended.IsCompleted)
            throw new OperationCanceledException();
    }

    public Task LookAsync() => machine.Record is { } own ? machine.Notices.LookAsync(own, machine.HasLeader) : Task.CompletedTask;

    public Task AskAllAsync() => AskAsync(All, [], Verdict.Member);

    /// <summary>A machine that does not answer at its own address goes on calling, so that its peers can say where it is.</summary>
    public Task AskAbsentAsync() => AskAsync(own => machine.Connected is null || !_ownUrls.ContainsKey(machine.PeerUrl) ? All(own) : Unsettled(own), [], Verdict.Member);

    public Task AskFormerAsync() => machine.Running is null ? Task.CompletedTask : AskAsync(Former, [], Verdict.Member);

    /// <summary><c>tenet give-up</c> stores its verdict while the member runs.</summary>
    public Task AskCallersAsync()
    {
        Verdict ordered = StoredVerdict.Read(machine.Files) is { Succession.IsGivingUp: true } stored ? stored : Verdict.Member;
        return AskAsync(_ => machine.News.Addresses.All.Keys, [.. machine.News.Heard.All.Values, .. Noticed], ordered);
    }

    /// <summary>The member ends also if the verdict cannot be stored.</summary>
    public void End(Verdict verdict)
    {
        lock (_lock)
        {
            if (_ended.TrySetResult(verdict))
                machine.Close(verdict);
        }
    }

    private IEnumerable<string> All(ClusterRecord own) => own.Machines.Select(static other => other.PeerUrl).Concat(Given);

    /// <summary>Each new connection gets one question too. That tells a clone which has started without a network.</summary>
    private string[] Unsettled(ClusterRecord own)
    {
        HashSet<(string Url, long? ConnectedSince)> before = _connections;
        _connections = [.. own.Machines.Where(static other => other.AwaitedUntil == 0).Select(other => (other.PeerUrl, machine.Running?.Addresses.ConnectedSince(other.Name)))];
        return [.. _connections.Where(one => one.ConnectedSince is null || !before.Contains(one)).Select(static one => one.Url)];
    }

    private IEnumerable<string> Former(ClusterRecord own)
    {
        IEnumerable<(string Url, long LeftAt)> moved = own.Machines.Where(one => one.PeerUrl == machine.PeerUrl).Select(static one => (one.MovedFrom, one.MovedMillis));
        long replacedAt = own.Successions.LastOrDefault()?.TimeMillis ?? 0;
        long recent = (clock.GetUtcNow() - ReturnIsLikely).ToUnixTimeMilliseconds();
        foreach ((string url, long leftAt) in moved.Concat(own.FormerPeerUrls.Select(url => (url, replacedAt))))
        {
            bool isFree = url.Length > 0 && own.Machines.All(other => other.PeerUrl != url);
            if (!isFree || (leftAt < recent && _askedLately.All.ContainsKey(url)))
                continue;
            _askedLately.Note(url, true);
            yield return url;
        }
    }

    private async Task AskAsync(Func<ClusterRecord, IEnumerable<string>> choose, RecordedSuccession[] heard, Verdict stored)
    {
        if (machine.Record is not { } own)
            return;
        string[] urls = [.. choose(own).Except(_ownUrls.Keys)];
        if (urls.Length == 0 && heard.Length == 0 && stored.Succession is null)
            return;
        Evidence evidence = await new Inquiry(machine, own, clock, cancellation).GatherAsync(urls, heard, stored);
        machine.News.Rivals.Forget(urls.Except(evidence.RivalUrls));
        Act(evidence);
    }

    private void Act(Evidence evidence)
    {
        lock (_lock)
        {
            if (VerdictRule.Of(evidence) is { Standing: not Standing.Member } verdict)
                End(verdict);
            if (Ended.IsCompleted)
                return;
            foreach (string url in evidence.RivalUrls)
                machine.News.Rivals.Note(url, true);
            foreach (Successor later in evidence.Successors)
                Remember(later, VerdictRule.GoesOnBeside(later, evidence)!.Value);
            if (evidence.Stored != Verdict.Member)
                StoredVerdict.Write(machine.Files, Verdict.Member);
            foreach (Answer peer in evidence.Peers.Where(static peer => peer.KnowsCaller))
                Learn(peer, evidence.Own);
        }
    }

    /// <summary>A cluster decides once, so no later election or restart stops it.</summary>
    private void Remember(Successor later, Beside why)
    {
        if (why != Beside.Undecided && why >= machine.Beside.GetValueOrDefault(later.Succession.ClusterId))
            machine.GoOnBeside(later.Succession.ClusterId, why);
    }

    private void Learn(Answer peer, ClusterRecord own)
    {
        _hasServingPeer |= !peer.Response.IsWaiting;
        if (peer.Process == machine.Process)
            _ownUrls[peer.Url] = true;
        if (peer.Revision > own.Revision)
            machine.Keep(peer.Response.Record);
        foreach ((string url, string name) in peer.Response.MovedPeers.Where(_ => machine.Connected is null))
            machine.News.Addresses.Note(url, name);
        if (peer.Response.Machine is not { } there || machine.Record?.MachineWith(peer.Key, there.Name) is not { } known)
            return;
        machine.Running?.Addresses.Redirect(known.Name, there.PeerUrl);
        if (there.PeerUrl != known.PeerUrl && peer.Process != machine.Process)
            machine.News.MovedPeers.Note(there.PeerUrl, known.Name);
    }
}
