using Tenet.Archive;

namespace Tenet.Server.Features.Archive;

/// <summary>What a member knows about its archive at one moment. A point that is null is not known.</summary>
internal sealed record ArchiveFacts
{
    /// <summary>True if this member writes the archive.</summary>
    public bool IsWriter { get; init; }

    /// <summary>True if it has found that the archive has its own history, or none.</summary>
    public bool IsOwn { get; init; }

    public ArchiveTail? Tail { get; init; }

    /// <summary>When the archive last had all that this member had applied.</summary>
    public DateTimeOffset? CompleteAt { get; init; }

    /// <summary>The earliest state from which all later ones can be restored.</summary>
    public ArchivePoint? Oldest { get; init; }

    public ArchivePoint? Copy { get; init; }

    public ArchivePoint? Proof { get; init; }

    public bool IsProving { get; init; }

    /// <summary>An object that another cluster has written.</summary>
    public ObjectName? Rival { get; init; }

    /// <summary>The latest state that can be restored. Entries are of no use without a copy of the database.</summary>
    public ArchivePoint? Archived => Oldest is null ? null : Tail?.Last;
}
