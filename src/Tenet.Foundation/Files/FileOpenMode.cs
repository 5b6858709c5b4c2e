namespace Tenet.Foundation.Files;

/// <summary>What to do if the file exists or is missing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum FileOpenMode
{
    /// <summary>It must exist.</summary>
    Existing,

    /// <summary>Created if missing; content is kept otherwise.</summary>
    OpenOrCreate,

    /// <summary>It must not exist.</summary>
    CreateNew,

    /// <summary>Created if missing, emptied otherwise.</summary>
    Truncate,
}
