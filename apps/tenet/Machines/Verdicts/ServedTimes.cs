using System.Buffers.Binary;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;

namespace Tenet.App.Machines;

/// <summary>When this member has had a leader: <c>member/served</c> (docs/spec/verdict.md). One thread notes, and any thread asks.</summary>
internal sealed class ServedTimes(IFileSystem files, string memberDirectory)
{
    /// <summary>One sector, so that a write in place is whole or absent.</summary>
    private const int FileBytes = 512;

    private const int PeriodBytes = 2 * sizeof(long);
    private const int PeriodsMax = FileBytes / PeriodBytes - 1;
    private const byte Version = 1;

    /// <summary>An election does not end a period.</summary>
    private const long ElectionMillis = 5_000;

    private readonly string _path = Path.Combine(memberDirectory, DataFiles.Served);
    private volatile Period[]? _noted;

    /// <summary>Notes that the member has a leader. There is no fsync, so a power cut may end the last period half a minute early.</summary>
    /// <exception cref="IOException">It is noted only in memory.</exception>
    public void Note(DateTimeOffset time)
    {
        long now = time.ToUnixTimeMilliseconds();
        Period[] periods = _noted is [.. var earlier, var last] && Math.Abs(now - last.To) <= ElectionMillis
            ? [.. earlier, last with { To = now }]
            : [.. (_noted ?? Read()).TakeLast(PeriodsMax - 1), new Period(now, now)];
        _noted = periods;
        using IFile file = files.Open(_path, files.FileExists(_path) ? FileOpenMode.Existing : FileOpenMode.CreateNew, FileAccess.ReadWrite);
        file.Write(BytesOf(periods), 0);
    }

    /// <summary>A refutation stops the other side, so it must hold by both clocks. The clock of a machine that was paused shows no gap.</summary>
    public Testimony About(Claim claim)
    {
        Period[] periods = _noted ?? Read();
        bool Served(long time) => periods.Any(period => period.From <= time && time <= period.To);
        if (Served(claim.LocalMillis))
            return Served(claim.Succession.TimeMillis) ? Testimony.Refutes : Testimony.Unknown;
        return periods.Any(period => period.To < claim.LocalMillis) ? Testimony.Allows : Testimony.Unknown;
    }

    /// <summary>False also for a member that has never served.</summary>
    public bool HasEndedBefore(DateTimeOffset time) => (_noted ?? Read()) is [.., var last] && last.To < time.ToUnixTimeMilliseconds();

    /// <summary>True while the next note may still extend the last period over this claim's time.</summary>
    public bool IsTooEarlyFor(Claim claim, DateTimeOffset now) =>
        _noted is [.., var last] && last.To < claim.LocalMillis && now.ToUnixTimeMilliseconds() - last.To <= ElectionMillis;

    private static byte[] BytesOf(Period[] periods)
    {
        byte[] bytes = new byte[FileBytes];
        bytes[sizeof(uint)] = Version;
        foreach ((int index, Period period) in periods.Index())
        {
            Span<byte> place = bytes.AsSpan((index + 1) * PeriodBytes);
            BinaryPrimitives.WriteInt64BigEndian(place, period.From);
            BinaryPrimitives.WriteInt64BigEndian(place[sizeof(long)..], period.To);
        }

        BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Compute(bytes.AsSpan(sizeof(uint))));
        return bytes;
    }

    private Period[] Read()
    {
        byte[] bytes = WholeFile.ReadOrEmpty(files, _path);
        if (bytes.Length != FileBytes)
            return [];
        static Period PeriodIn(byte[] place) => new(BinaryPrimitives.ReadInt64BigEndian(place), BinaryPrimitives.ReadInt64BigEndian(place.AsSpan(sizeof(long))));
        Period[] periods = [.. bytes.Chunk(PeriodBytes).Skip(1).Select(PeriodIn).TakeWhile(static period => period.To != 0)];
        return BytesOf(periods).AsSpan().SequenceEqual(bytes) ? periods : [];
    }

    private sealed record Period(long From, long To);
}
