using Tenet.Ctl.Changes;

namespace Tenet.Ctl.Undoing;

/// <summary>One side of a comparison.</summary>
/// <param name="Revision">Its revision.</param>
/// <param name="Archived">Its keys, each as a creation, if they come from the archive; null if the members have them.</param>
internal sealed record PrefixState(long Revision, ChangeSpool? Archived = null)
{
    /// <summary>Names the state for people.</summary>
    /// <param name="time">When the revision was written; null if that is not known.</param>
    public string Describe(string? time)
    {
        string[] remarks = [.. new[] { time is null ? null : $"written {time}", Archived is null ? null : "from the archive" }.OfType<string>()];
        return remarks.Length == 0 ? $"revision {Revision}" : $"revision {Revision} ({string.Join(", ", remarks)})";
    }
}
