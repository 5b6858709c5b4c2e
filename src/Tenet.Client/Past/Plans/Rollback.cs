using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Reading;
using Tenet.Protocol.Values;

namespace Tenet.Client.Past.Plans;

/// <summary>The plan that undoes the selected changes, and what to know before it is written.</summary>
internal sealed class Rollback : IDisposable
{
    public const string ControllersWarning =
        "This brings back Kubernetes objects. Stop all controller managers and operators first: they delete objects whose owner is not back yet, and claims then lose their volumes";

    private readonly KeyNote _terminating = new("terminating", "Kubernetes objects that were being deleted then, and will be deleted again. Go back to a revision before the deletion began");
    private bool _bringsBackObjects;

    public Rollback(ChangePlan plan, PastState from, PastState to)
    {
        (Plan, From, To) = (plan, from, to);
        plan.Notes.AddRange([Regained, Permanent, Expired, Leased, Locks, Protection, WrittenSince, InDoubt, _terminating]);
    }

    public ChangePlan Plan { get; }

    /// <summary>The state before the changes.</summary>
    public PastState From { get; }

    /// <summary>The state after them.</summary>
    public PastState To { get; }

    public Omissions Omissions { get; init; }

    /// <summary>True if the plan must not be written until somebody confirms that. One object alone has nothing to wait for.</summary>
    public bool NeedsStoppedControllers => _bringsBackObjects && Plan.Count > 1;

    /// <summary>True if the selection has met no key at all, not even one that is equal or kept.</summary>
    public bool IsEmpty => Plan.Count + Plan.EqualKeys + Plan.Notes.Sum(static note => note.Count) == 0;

    public KeyNote Regained { get; } = new("lease_regained", "Keys that get their lease back. A lock among them is held again until that lease ends");

    public KeyNote Permanent { get; } = new("made_permanent", "Keys that come back without their lease, and never expire. A lock among them is held for ever");

    public KeyNote Expired { get; } = new("left_out_expired", "Left out, because their lease has ended");

    public KeyNote Leased { get; } = new("left_out_leased", "Left out, because they have a lease");

    public KeyNote Locks { get; } = new("left_out_locks", "Left out, because they belong to locks or elections");

    public KeyNote Protection { get; } = new("left_out_protection", "Not deleted, because Data Protection needs them to read cookies and tokens. Delete them yourself if you mean to");

    public KeyNote WrittenSince { get; } = new("written_since", "Kept as they are, because they were written since");

    public KeyNote InDoubt { get; } = new("author_unknown", "Keys with changes whose author is not known. Those changes are not undone");

    /// <summary>Adds a write, from the live key to the wanted one.</summary>
    public void Add(Change write)
    {
        Plan.Add(write.Before, write.After);
        if (write is not { Kind: not ChangeKind.Equal, After: { } wanted } || !KubernetesObjects.IsObject(wanted.Key.Span, wanted.Value.Span))
            return;
        _bringsBackObjects |= write.Before is null;
        if (KubernetesObjects.IsTerminating(wanted.Value.Span))
            _terminating.Add(wanted.Key);
    }

    public void Dispose() => Plan.Dispose();
}
