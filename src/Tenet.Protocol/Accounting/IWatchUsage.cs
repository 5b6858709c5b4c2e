namespace Tenet.Protocol.Accounting;

/// <summary>The watchers of a call.</summary>
internal interface IWatchUsage
{
    /// <summary>Gets the key of each watcher, and the number of revisions that it is behind.</summary>
    List<(byte[] Key, long Lag)> Watchers();
}
