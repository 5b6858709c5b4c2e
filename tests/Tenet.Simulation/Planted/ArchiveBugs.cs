using Tenet.Archive;
using Tenet.Server;
using Tenet.Server.Loops;
using Tenet.State.Backends;

namespace Tenet.Simulation.Planted;

/// <summary>An object of the archive is acknowledged before it is durable, so a power cut takes it back. A writer that lives on mends that; the last one cannot.</summary>
internal sealed class ArchivedBeforeDurable : StoreFilter
{
    public override void Write(string name, Action<Stream> content, CancellationToken cancellation)
    {
        base.Write(name, content, cancellation);
        Archive.LostPower = () => Archive.Store.Delete(name, default);
    }
}

/// <summary>A new writer continues behind a gap: its first object with entries is missing, and it believes its memory rather than the store's list.</summary>
internal sealed class GapAtNewWriter : StoreFilter
{
    private string? _missing;

    public override IReadOnlyList<string> List(string prefix, CancellationToken cancellation) =>
        _missing?.StartsWith(prefix, StringComparison.Ordinal) == true ? [.. base.List(prefix, cancellation).Union([_missing])] : base.List(prefix, cancellation);

    public override void Write(string name, Action<Stream> content, CancellationToken cancellation)
    {
        base.Write(name, content, cancellation);
        if (_missing is null && ObjectName.Parse(name) is { Kind: ObjectKind.Log, First: var first } && Archive.Objects.List("", default).Any(other => other.First < first))
            Archive.Store.Delete(_missing = name, default);
    }
}

/// <summary>Entries that are written again have lost their marks but the last, and do not say so.</summary>
internal sealed class RepairLosesMarks : StoreFilter
{
    public override void Write(string name, Action<Stream> content, CancellationToken cancellation)
    {
        if (ObjectName.Parse(name) is not { Kind: ObjectKind.Log } parsed || !Archive.Objects.List(parsed.Cluster + "/log/", default).Any(other => other.First > parsed.Last.Index))
        {
            base.Write(name, content, cancellation);
            return;
        }

        using MemoryStream buffer = new();
        content(buffer);
        (ObjectHeader header, List<ArchivedItem> items) = ForgedEntries.Read(parsed, () => Archive.Objects.Open(name, () => new MemoryStream(buffer.ToArray())))!.Value;
        if (!header.IsMerged)
            (header, items) = (header with { Untimed = [] }, items.FindAll(item => !item.IsMark || item.Mark.Point.Index == parsed.Last.Index));
        base.Write(name, target => ForgedEntries.Write(target, parsed, header, Archive.Keys, items), cancellation);
    }
}

/// <summary>A member that no longer has its role writes nothing more.</summary>
internal abstract class NoLastWrite : StoreFilter
{
    private Member? _member;

    public override void BeforeTurn(Member member, ITurn turn) => _member = member;

    public override void Write(string name, Action<Stream> content, CancellationToken cancellation) =>
        base.Write(name, _member is not null && IsDone(_member) ? throw new IOException("this member no longer writes") : content, cancellation);

    protected abstract bool IsDone(Member member);
}

/// <summary>A clean stop archives nothing.</summary>
internal sealed class NoWriteAtStop : NoLastWrite
{
    protected override bool IsDone(Member member) => member.Engine.Local.StoppingToken.IsCancellationRequested;
}

/// <summary>A leader that has lost its majority archives nothing.</summary>
internal sealed class NoWriteAfterLead : NoLastWrite
{
    protected override bool IsDone(Member member) => !member.Engine.State.IsLeader && !member.Engine.Local.StoppingToken.IsCancellationRequested;
}

/// <summary>A copy of the database lacks a lease.</summary>
internal sealed class LeaseMissingFromBase : PlantedBug
{
    private (byte[] Key, byte[] Value)? _hidden;

    public override void BeforeTurn(Member member, ITurn turn)
    {
        if (turn.Name != "archive upkeep")
            return;
        using BackendRead read = member.Engine.Data.Backend.OpenRead();
        BackendCursor leases = read.Scan(Bucket.Lease, []);
        if (!leases.MoveNext())
            return;
        _hidden = (leases.Key.ToArray(), leases.Value.ToArray());
        member.Engine.Data.Backend.Delete(Bucket.Lease, _hidden.Value.Key);
        member.Engine.Data.Backend.CommitNow();
    }

    public override void AfterTurn(Member member, ITurn turn)
    {
        if (_hidden is not { } lease)
            return;
        _hidden = null;
        member.Engine.Data.Backend.Put(Bucket.Lease, lease.Key, lease.Value);
        member.Engine.Data.Backend.CommitNow();
    }
}
