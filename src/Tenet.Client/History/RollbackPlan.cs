using System.Runtime.ExceptionServices;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;
using Tenet.Client.Calls;
using Tenet.Client.Past.Plans;
using Tenet.Client.Past.Reading;
using Tenet.Client.Prefixes;

namespace Tenet.Client;

/// <summary>
/// The preview of a rollback. Nothing is written until <see cref="ApplyAsync"/>. A large plan lies in a temporary file, so dispose it. It is not
/// thread-safe.
/// </summary>
public sealed class RollbackPlan : IDisposable
{
    private readonly Rollback _rollback;
    private readonly ClusterLink _link;
    private readonly KeyPrefix _prefix;
    private readonly KeyRange _keys;
    private readonly bool _mayMeetControllers;

    internal RollbackPlan(Rollback rollback, ClusterLink link, KeyPrefix prefix, KeyRange keys, RollbackOptions options)
    {
        (_rollback, _link, _prefix, _keys) = (rollback, link, prefix, keys);
        _mayMeetControllers = rollback.NeedsStoppedControllers && !options.ControllersStopped;
        Notes = RollbackNote.Of(rollback.Plan.Notes, prefix);
    }

    /// <summary>The number of keys to write. It is 0 also if the filter selects nothing.</summary>
    public long Count => _rollback.Plan.Count;

    /// <summary>The writes: creations first, and deletions last.</summary>
    public IEnumerable<PlannedWrite> Writes => ChangePlan.Kinds.SelectMany(_rollback.Plan.Read).Select(change => new PlannedWrite(Shown(change.Before), Shown(change.After)));

    /// <summary>The keys that are left out, and those that lose or regain a lease.</summary>
    public IReadOnlyList<RollbackNote> Notes { get; }

    /// <summary>
    /// Writes the plan, in one revision if it fits into a request. It overwrites nothing that has changed after the preview, and a second call writes
    /// nothing twice. When it returns, all keys are as planned.
    /// </summary>
    /// <param name="cancellation">Stops it between two transactions.</param>
    /// <exception cref="RollbackIncompleteException">Keys were skipped, or it has stopped after some may have been written.</exception>
    /// <exception cref="CallException">It failed, and nothing was written.</exception>
    /// <exception cref="InvalidOperationException">The plan needs <see cref="RollbackOptions.ControllersStopped"/>.</exception>
    public async Task<RollbackResult> ApplyAsync(CancellationToken cancellation = default)
    {
        if (_mayMeetControllers)
            throw new InvalidOperationException($"{Rollback.ControllersWarning}. Then set {nameof(RollbackOptions)}.{nameof(RollbackOptions.ControllersStopped)}");
        KeyNote unnumbered = new("revision_unknown", "Written, but the answer was lost, so the undo leaves them out");
        PlanWriter writer = new(_link.Calls, _link.Bounded, _rollback.Plan, cancellation)
        {
            Time = _link.Time,
            Settled = (change, revision) =>
            {
                if (revision == 0)
                    unnumbered.Add(change.Key);
            },
        };
        PlanOutcome outcome = await Task.Run(writer.RunAsync, CancellationToken.None).ConfigureAwait(false);
        if (outcome is { Stop: CallException or OperationCanceledException, RevisionBefore: 0 })
            ExceptionDispatchInfo.Throw(outcome.Stop);
        long[] revisions = [.. outcome.Revisions.All];
        RollbackResult result = new(outcome.Done, RollbackNote.Of([.. outcome.Notes, unnumbered], _prefix), revisions is [] ? null : new(_keys) { Revisions = revisions });
        if (outcome.Done + outcome.AlreadyDone == Count)
            return result;
        string reason = outcome.Stop?.Message ?? string.Join(". ", result.Notes);
        throw new RollbackIncompleteException($"the rollback has written {outcome.Done} of {Count} keys: {reason}", result, outcome.Stop);
    }

    /// <summary>Frees the plan's memory or its temporary file.</summary>
    public void Dispose() => _rollback.Dispose();

    private KeyValue? Shown(Pair? pair) => pair is null ? null : new(new Pair(pair) { Key = _prefix.Strip(pair.Key) });
}
