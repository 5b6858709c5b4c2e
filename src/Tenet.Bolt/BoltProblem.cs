namespace Tenet.Bolt;

/// <summary>A problem found by a consistency check.</summary>
/// <param name="Page">The page with the problem.</param>
/// <param name="Offset">The offset of the page in the file; for a page beyond the end of the file, the end of its pages.</param>
/// <param name="Text">A description, with bbolt's text where it has one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BoltProblem(ulong Page, long Offset, string Text);
