using Tenet.App.Machines;
using Tenet.Foundation.Files;
using Tenet.Foundation.Net;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Listening;
using Tenet.Wal;

namespace Tenet.App.Setup;

/// <summary>What a member takes on its machine, its directories and its ports, and whether it can move to others.</summary>
internal sealed class MemberPlace(Machine machine)
{
    private static readonly TimeSpan AskingTimeout = TimeSpan.FromSeconds(3);

    public MemberOptions Member => machine.Options.Member;

    public bool HasLog => WriteAheadLog.Exists(OsFileSystem.Instance, Member.EffectiveWalDirectory);

    public bool HasDatabase => File.Exists(Member.BackendPath);

    private IEnumerable<EtcdUrl> Listeners =>
        [.. machine.Options.ListenClientUrls, .. machine.Options.ListenClientHttpUrls, .. machine.Options.ListenPeerUrls, .. machine.Options.ListenMetricsUrls];

    /// <summary>A member that waits for its data has no database open. A port that is taken proves nothing, so the listener must show who it is.</summary>
    public async Task<bool> RunsAsync(CancellationToken cancellation)
    {
        if (IsDatabaseOpen())
            return true;
        if (machine.Files.Record is not { } record || machine.Options.ListenPeerUrls.FirstOrDefault(static url => !url.IsSocketFile) is not { } url)
            return false;
        string host = url.Host is "0.0.0.0" or "::" ? "127.0.0.1" : url.Host;
        try
        {
            Uri address = new UriBuilder(url.Scheme, host, url.PortNumber() ?? 0).Uri;
            return OwnAddress.IsOwn(host)
                && await JoinConnection.CallAsync(Outgoing.Direct, address, null, AskingTimeout, server => Task.FromResult(server.IsOf(record, DateTimeOffset.UtcNow)), cancellation);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <param name="running">The same member with its former settings, which gives its ports up; null if it does not run.</param>
    public void RequireFreePorts(MemberPlace? running)
    {
        try
        {
            foreach (EtcdUrl url in Listeners.ExceptBy(running?.Listeners.Select(static url => url.Port) ?? [], static url => url.Port))
                MemberRun.RefuseTakenAddress(url, new SocketReuse(false, false));
        }
        catch (IOException taken)
        {
            throw new IOException($"{taken.Message}. Stop what listens there, or give another --port", taken);
        }
    }

    public bool HasDirectoriesOf(MemberPlace other) => IsSame(Member.MemberDirectory, other.Member.MemberDirectory) && IsSame(Member.EffectiveWalDirectory, other.Member.EffectiveWalDirectory);

    /// <summary>The data must have left the former place. A copy may lack votes and writes that the member has acknowledged since.</summary>
    /// <param name="former">The place that the configuration names.</param>
    /// <param name="getsData">True if the command fills an empty machine.</param>
    public void RequireMovedFrom(MemberPlace former, bool getsData)
    {
        if (getsData && !HasLog && !HasDatabase && !former.HasLog && !former.HasDatabase)
            return;
        RequireMoved(former.Member.MemberDirectory, Member.MemberDirectory, HasDatabase && !former.HasDatabase);
        RequireMoved(former.Member.EffectiveWalDirectory, Member.EffectiveWalDirectory, HasLog && !former.HasLog);
    }

    private static void RequireMoved(string from, string to, bool hasMoved)
    {
        if (!hasMoved && !IsSame(from, to))
            throw new IOException($"nothing was changed, because the data has not moved. Stop the member, move {from} to {to}, and repeat this command");
    }

    private static bool IsSame(string path, string other) => Path.GetRelativePath(path, other) == ".";

    public bool IsDatabaseOpen()
    {
        using IFile? database = HasDatabase ? OsFileSystem.Instance.Open(Member.BackendPath, FileOpenMode.Existing, FileAccess.Read) : null;
        return database?.TryLock(FileLockKind.Flock, exclusive: false) == false;
    }
}
