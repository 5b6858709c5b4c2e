namespace Tenet.Bolt;

/// <summary>The result of a consistency check (docs/spec/storage.md, 4.10).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BoltCheckReport
{
    internal BoltCheckReport(IReadOnlyList<BoltProblem> found, bool freePagesCompared, ulong unreachedPages)
    {
        Found = found;
        Problems = [.. found.Select(static problem => problem.Text)];
        FreePagesCompared = freePagesCompared;
        UnreachedPages = unreachedPages;
    }

    /// <summary>All problems, with bbolt's texts where it has them. Empty for a valid file.</summary>
    public IReadOnlyList<string> Problems { get; }

    /// <summary>The same problems, with their pages.</summary>
    public IReadOnlyList<BoltProblem> Found { get; }

    /// <summary>
    /// True if the list of free pages was available for the check. It is not for a file that was opened read-only and does not store the
    /// list, nor for an older state of such a file.
    /// </summary>
    public bool FreePagesCompared { get; }

    /// <summary>The number of pages below the high water mark that nothing refers to. In a valid file these are the free ones.</summary>
    public ulong UnreachedPages { get; }

    /// <summary>True if there are no problems.</summary>
    public bool IsSound => Problems.Count == 0;

    /// <summary>The problems, one per line.</summary>
    public override string ToString() => IsSound ? "sound" : string.Join('\n', Problems);
}
