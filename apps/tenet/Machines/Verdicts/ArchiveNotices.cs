using System.Security.Cryptography;
using Google.Protobuf;
using Tenet.Archive;
using Tenet.Foundation.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>
/// A cluster that continues an archive leaves a notice there for the one that it has replaced (docs/spec/verdict.md). That reaches machines which it cannot
/// call. It is sealed with the archive's key, so whoever can only write to the store stops nothing.
/// </summary>
internal sealed class ArchiveNotices(IArchiveStore? store, PkiDirectory files, TimeProvider clock)
{
    private const int CountMax = 32;
    private const int BytesMax = 4096;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private volatile RecordedSuccession[] _successors = [];
    private (Task Task, long At, bool HasLeader)? _last;
    private bool _hasPosted;

    /// <summary>The clusters that have continued this one's archive, as of the last look. Any thread.</summary>
    public IReadOnlyList<RecordedSuccession> Successors => _successors;

    /// <summary>A share may hang, so there is one look at a time, and nobody waits long for it. The archive's own findings report a failure.</summary>
    public async Task LookAsync(ClusterRecord own, bool hasLeader)
    {
        bool isDue = _last is not { } last || (last.Task.IsCompleted && (hasLeader != last.HasLeader || clock.GetElapsedTime(last.At) > Interval));
        if (store is null || !isDue)
            return;
        _last = (Task.Run(() => Look(new ArchiveObjects(store), [.. own.Successions], hasLeader)), clock.GetTimestamp(), hasLeader);
        await _last.Value.Task.WaitAsync(WaitMax, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static string PrefixFor(ulong replaced) => $"successor.{HexId.Text(replaced)}.";

    private void Look(ArchiveObjects archive, RecordedSuccession[] own, bool hasLeader)
    {
        IEnumerable<string> names = archive.Store.List(PrefixFor(own.LastId()), CancellationToken.None).Take(CountMax);
        _successors = [.. names.Select(name => Read(archive, name)).OfType<RecordedSuccession>()];

        // Only a cluster that serves has replaced another.
        if (_hasPosted || !hasLeader || own is not [.., { ContinuesArchive: true } or { StandbyKey.Length: > 0 }])
            return;
        string name = PrefixFor(own.Length > 1 ? own[^2].ClusterId : 0) + HexId.Text(own.LastId());
        if (archive.Store.List(name, CancellationToken.None).Count == 0)
            archive.WriteClear(name, files.Keys.Seal($"1 {name} {Convert.ToHexStringLower(own[^1].ToByteArray())}").ToByteArray(), CancellationToken.None);
        _hasPosted = true;
    }

    /// <returns>Null if it is damaged, or not this cluster's.</returns>
    private RecordedSuccession? Read(ArchiveObjects archive, string name)
    {
        try
        {
            using ArchiveObject content = archive.Open(name, () => archive.Store.Read(name, CancellationToken.None));
            byte[] body = new byte[BytesMax];
            string[] words = files.Keys.Open(Sealed.Parser.ParseChecked(body.AsSpan(0, content.Read(body)))).Split(' ');
            return words is ["1", var sealedName, var succession] && sealedName == name ? RecordedSuccession.Parser.ParseChecked(Convert.FromHexString(succession)) : null;
        }
        catch (Exception damaged) when (damaged is IOException or CryptographicException or ArgumentException)
        {
            return null;
        }
    }
}
