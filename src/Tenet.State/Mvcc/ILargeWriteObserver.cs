namespace Tenet.State.Mvcc;

/// <summary>An observer that takes a large write in parts, so that its events are never in memory together. Apply thread.</summary>
internal interface ILargeWriteObserver : IMvccObserver
{
    /// <summary>Receives the next events of the open write, which readers cannot see yet. The list is reused after the call.</summary>
    void WritingPart(IReadOnlyList<MvccEvent> events);

    /// <summary>Called instead of <see cref="IMvccObserver.Written"/>, after the last part.</summary>
    void WrittenInParts(long revision);
}
