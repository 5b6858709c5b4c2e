namespace Tenet.State.Apply;

/// <summary>
/// This version cannot apply a committed entry. Skipping the entry would make this member's state differ from that of the others. Therefore
/// the member must stop with this message, and be started with a version that can apply it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UnsupportedEntryException : Exception
{
    /// <summary>Creates the exception.</summary>
    public UnsupportedEntryException(ulong index, string problem, Exception? cause = null)
        : base($"entry {index} cannot be applied: {problem}", cause)
    {
        Index = index;
    }

    /// <summary>The entry's index.</summary>
    public ulong Index { get; }
}
