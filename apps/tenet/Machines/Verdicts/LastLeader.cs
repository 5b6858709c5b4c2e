using Tenet.Foundation.Files;
using Tenet.Server;

namespace Tenet.App.Machines;

/// <summary>When this member last had a leader. The modification time of the empty file <c>member/served</c> keeps that across a restart. Any thread.</summary>
internal sealed class LastLeader(MemberOptions member, TimeProvider clock)
{
    /// <summary>An election with a split vote, or the restart of a small member, ends within so many election timeouts.</summary>
    private const int ElectionTimeouts = 5;

    private readonly TimeSpan _election = ElectionTimeouts * (member.ElectionTimeout > TimeSpan.FromSeconds(1) ? member.ElectionTimeout : TimeSpan.FromSeconds(1));
    private volatile Sighting _last = new(clock.GetTimestamp(), AgeOf(PathOf(member), clock.GetUtcNow()));

    /// <summary>False after longer than an election takes. Null while that time has not passed since the start, and nothing is known of the time before.</summary>
    public bool? IsRecent
    {
        get
        {
            Sighting last = _last;
            if (clock.GetElapsedTime(last.At) + last.Age.GetValueOrDefault() > _election)
                return false;
            return last.Age is null ? null : true;
        }
    }

    /// <summary>Notes that the member has a leader. There is no fsync, because a boot takes longer than an election anyway.</summary>
    /// <exception cref="IOException">It is noted only in memory.</exception>
    public void Note()
    {
        _last = new Sighting(clock.GetTimestamp(), TimeSpan.Zero);
        OsFileSystem.Instance.Open(PathOf(member), FileOpenMode.Truncate, FileAccess.ReadWrite).Dispose();
    }

    private static string PathOf(MemberOptions member) => Path.Combine(member.MemberDirectory, DataFiles.Served);

    /// <summary>A time in the future shows only that the clock is wrong.</summary>
    private static TimeSpan? AgeOf(string path, DateTimeOffset now) => File.Exists(path) && now - File.GetLastWriteTimeUtc(path) is { Ticks: >= 0 } age ? age : null;

    private sealed record Sighting(long At, TimeSpan? Age);
}
