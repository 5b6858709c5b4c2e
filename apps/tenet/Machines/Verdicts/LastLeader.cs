using Tenet.Foundation.Files;
using Tenet.Server;

namespace Tenet.App.Machines;

/// <summary>When this member last had a leader. The modification time of the empty file <c>member/served</c> keeps that across a restart. Any thread.</summary>
internal sealed class LastLeader(MemberOptions member, TimeProvider clock)
{
    /// <summary>An election with a split vote, or the restart of a small member, ends within so many election timeouts.</summary>
    private const int ElectionTimeouts = 5;

    private readonly TimeSpan _election = ElectionTimeouts * (member.ElectionTimeout > TimeSpan.FromSeconds(1) ? member.ElectionTimeout : TimeSpan.FromSeconds(1));
    private long _seenAt = clock.GetTimestamp() - (long)(AgeOf(PathOf(member), clock.GetUtcNow()).TotalSeconds * clock.TimestampFrequency);

    /// <summary>False after longer than an election takes. Without the file, that time counts from the start.</summary>
    public bool IsRecent => clock.GetElapsedTime(Volatile.Read(ref _seenAt)) <= _election;

    /// <summary>Notes that the member has a leader. There is no fsync, because a boot takes longer than an election anyway.</summary>
    /// <exception cref="IOException">It is noted only in memory.</exception>
    public void Note()
    {
        Volatile.Write(ref _seenAt, clock.GetTimestamp());
        OsFileSystem.Instance.Open(PathOf(member), FileOpenMode.Truncate, FileAccess.ReadWrite).Dispose();
    }

    private static string PathOf(MemberOptions member) => Path.Combine(member.MemberDirectory, DataFiles.Served);

    /// <summary>A time in the future shows only that the clock is wrong.</summary>
    private static TimeSpan AgeOf(string path, DateTimeOffset now) => File.Exists(path) && now - File.GetLastWriteTimeUtc(path) is { Ticks: > 0 } age ? age : TimeSpan.Zero;
}
