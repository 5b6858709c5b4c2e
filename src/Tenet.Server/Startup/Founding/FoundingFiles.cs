using System.Text;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Plans;
using Tenet.Wal;

namespace Tenet.Server.Startup;

/// <summary>What a planned start does to the data directory (docs/spec/founding.md). A crash between any two steps loses nothing.</summary>
internal sealed class FoundingFiles(MemberOptions options, MemberEnvironment environment)
{
    /// <summary>Follows the token in the mark of a restore.</summary>
    public const string RestoreSuffix = "-restore";

    private const int TokenBytes = 16;

    private readonly IFileSystem _files = environment.Files;
    private readonly MemberFiles _member = new(environment.Files, options);

    /// <summary>The random token of a founding that has not served a client yet; otherwise null.</summary>
    public string? Token => WholeFile.Read(_files, InData(DataFiles.FoundingToken)) is { Length: > 0 } bytes ? Encoding.ASCII.GetString(bytes) : null;

    /// <summary>A founding creates the database before the log, so that one is still empty.</summary>
    public bool HasDatabase => _files.FileExists(options.BackendPath) && Token is null;

    /// <summary>The options of a cluster of this member alone. All its IDs are derived from the token.</summary>
    public MemberOptions Alone(string token) =>
        options with { InitialCluster = [new(options.Name, options.AdvertisePeerUrls)], InitialClusterState = InitialClusterState.New, InitialClusterToken = token };

    /// <summary>The token must be durable before the mark that names it.</summary>
    public string Begin()
    {
        if (Token is null)
            WholeFile.Write(_files, InData(DataFiles.FoundingToken), Encoding.ASCII.GetBytes(Convert.ToHexStringLower(environment.Secrets(TokenBytes))));
        return Token!;
    }

    /// <summary>The token must be gone before a client is served. Otherwise a loss of the log would found the cluster again.</summary>
    public void Finish()
    {
        _files.DeleteDirectory(InData(DataFiles.Staging));

        // A killed 'tenet init' may have left a copy of the token.
        _files.DeleteDirectory(InData(DataFiles.Setup));
        DurableName.Delete(_files, InData(DataFiles.FoundingToken));
    }

    /// <summary>Builds the data beside its place, has it marked, and only then puts it there.</summary>
    /// <exception cref="IOException">There is no data.</exception>
    public async Task RestoreAsync(RestoreRequest request, MemberOptions alone, Func<Task> mark)
    {
        if (_member.SeparateLog is not null)
            throw new IOException("a member with --wal-dir, or with a mount point or a link at member/wal, does not restore itself: use tenetutl");
        MemberOptions staged = alone with { DataDirectory = InData(DataFiles.Staging) };
        _files.DeleteDirectory(staged.DataDirectory);
        try
        {
            await request.BuildAsync(staged, environment);
            await mark();
            _member.ReplaceBy(staged.MemberDirectory);
        }
        finally
        {
            _files.DeleteDirectory(staged.DataDirectory);
        }
    }

    /// <summary>Moves data that the cluster has no use for out of the way. One such copy is kept.</summary>
    public void SetAsideRemains()
    {
        _member.SeparateLog?.SetAside(LogDirectory.Removed);
        _files.DeleteDirectory(InData(DataFiles.Removed));
        _member.SetAside(InData(DataFiles.Removed));
        DataDirectory.Prepare(options, environment);
        environment.Log.Warn("this member joins again; its old data was set aside", new LogField("path", InData(DataFiles.Removed)));
    }

    private string InData(string name) => Path.Combine(options.DataDirectory, name);
}
