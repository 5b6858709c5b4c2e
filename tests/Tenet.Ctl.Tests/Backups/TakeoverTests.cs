using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Hosting;
using Tenet.Server;

namespace Tenet.Ctl.Tests.Backups;

/// <summary><c>backup status</c> with one endpoint, for real members. m1 leads, and m2 begins as a learner.</summary>
public sealed class TakeoverTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly InitialMember[] _peers = [new("m1", [NewUrl()]), new("m2", [NewUrl()])];
    private readonly string[] _urls = [NewUrl(), NewUrl()];
    private readonly TenetMember?[] _members = new TenetMember?[2];
    private string _learnerId = "";

    private DirectoryStore Shared => new(OsFileSystem.Instance, _directory["archive"]);

    public async Task InitializeAsync()
    {
        Directory.CreateDirectory(Shared.Place);
        await RestartAsync(0, Shared, "a");
        _learnerId = (await RunAsync("member", "add", "m2", "--learner", "--peer-urls", _peers[1].PeerUrls[0])).Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
        await RestartAsync(1, Shared, "a");
        await RunAsync("backup", "status");
    }

    public async Task DisposeAsync()
    {
        foreach (TenetMember member in _members.OfType<TenetMember>())
            await member.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task A_member_with_another_key_is_found_also_if_it_is_a_learner_and_users_are_on()
    {
        await RunAsync("user", "add", "root:secret");
        await RunAsync("auth", "enable");
        await RunAsync("backup", "status", "--user=root:secret");
        await RestartAsync(1, Shared, "b");
        await AssertProblemAsync("m1 could not .*lacks the key.*\n.*m2 could not .*lacks the key", "--user=root:secret");
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Each_mistake_of_one_member_is_named()
    {
        SimFileSystem otherMachine = new();
        otherMachine.CreateDirectory("/archive");
        (IArchiveStore? Store, string Keys, string Problem)[] mistakes =
        [
            (Shared, "", "m2 could not .*no --backup-key-file"),
            (null, "", "m2 could not .*no --backup-url"),
            (new DirectoryStore(otherMachine, "/archive"), "a", "m2 could not .*does not find the writer's last objects"),
            (new DirectoryStore(otherMachine, "/unmounted"), "a", "m2 could not .*mount its file system"),
            (new SilentStore(), "a", "m2 could not .*has not answered it within 3s"),
            (Shared, "ba", "m1 could not .*lacks the key"),
        ];
        foreach ((IArchiveStore? store, string keys, string problem) in mistakes)
        {
            await RestartAsync(1, store, keys);
            await AssertProblemAsync(problem);
        }
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Another_path_to_the_same_directory_is_well_if_the_member_can_create_files_there()
    {
        await RestartAsync(1, new DirectoryStore(OsFileSystem.Instance, Directory.CreateSymbolicLink(_directory["link"], Shared.Place).FullName), "a");
        await RunAsync("backup", "status");
        Assert.Empty(Directory.GetFiles(Shared.Place, "probe-*", SearchOption.AllDirectories));

        // Permissions do not stop root, so a directory takes the file's name.
        Directory.CreateDirectory($"{Assert.Single(Directory.GetDirectories(Shared.Place))}/log/probe-{_learnerId}.writing");
        await AssertProblemAsync("m2 could not .*it cannot use .*permissions");
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task The_archive_is_well_after_each_restart_of_a_key_rotation()
    {
        await RunAsync("member", "promote", _learnerId);
        foreach (string keys in (string[])["ab", "ba", "b"])
        {
            if (keys == "b")
                await ExpireAsync();
            for (int member = 0; member < _members.Length; member++)
            {
                await RestartAsync(member, Shared, keys);
                await RunAsync("put", "keys", keys);
                await RunAsync("backup", "status");
            }
        }
    }

    private static string NewUrl() => $"http://127.0.0.1:{Ports.Next()}";

    /// <summary>Makes a copy, and removes the older objects as the end of the retention period would.</summary>
    private async Task ExpireAsync()
    {
        await RunAsync("backup", "now");
        string[] old = [.. Shared.List("", default).Where(static name => !name.Contains("/proof/", StringComparison.Ordinal))];
        await RunAsync("put", "later", "write");
        await RunAsync("backup", "now");
        Array.ForEach(old, name => Shared.Delete(name, default));
    }

    /// <summary>Each letter of <paramref name="keys"/> stands for a line of the key file.</summary>
    private async Task RestartAsync(int member, IArchiveStore? store, string keys)
    {
        if (_members[member] is { } running)
            await running.DisposeAsync();
        string keyFile = _directory[$"keys{member}"];
        await File.WriteAllLinesAsync(keyFile, keys.Select(static digit => new string(digit, 64)));
        _members[member] = await TenetMember.StartAsync(new TenetOptions
        {
            Member = new MemberOptions
            {
                Name = _peers[member].Name,
                DataDirectory = _directory[_peers[member].Name],
                InitialCluster = _peers[..(member + 1)],
                InitialClusterState = member == 0 ? InitialClusterState.New : InitialClusterState.Existing,
                AdvertisePeerUrls = _peers[member].PeerUrls,
                AdvertiseClientUrls = [_urls[member]],
                ArchiveInterval = TimeSpan.FromMilliseconds(200),
                ArchiveKeyFile = keys.Length > 0 ? keyFile : null,
                UnsafeNoFsync = true,
                BcryptCost = 4,
            },
            Archive = store,
            ListenClientUrls = [EtcdUrl.Parse(_urls[member])],
            ListenPeerUrls = [EtcdUrl.Parse(_peers[member].PeerUrls[0])],
        });
    }

    private async Task AssertProblemAsync(string pattern, params string[] flags)
    {
        (int code, string output, _) = await TryAsync(["backup", "status", .. flags]);
        Assert.Matches(pattern, output);
        Assert.Equal(1, code);
    }

    /// <summary>Repeats a command until it succeeds.</summary>
    private async Task<string> RunAsync(params string[] words)
    {
        (int ExitCode, string Out, string Error) last = (1, "", "");
        Exception? failure = await Record.ExceptionAsync(() => Eventually.TrueAsync(string.Join(' ', words), async _ => (last = await TryAsync(words)).ExitCode == 0));
        Assert.True(failure is null, $"{failure?.Message}\n{last}");
        return last.Out;
    }

    private Task<(int ExitCode, string Out, string Error)> TryAsync(string[] words) => Tool.RunAsync(["--endpoints", _urls[0], "--dial-timeout=30s", "--command-timeout=30s", .. words]);

    /// <summary>A bucket behind a firewall.</summary>
    private sealed class SilentStore : IArchiveStore
    {
        public string Place => "s3://bucket";

        public IReadOnlyList<string> List(string prefix, CancellationToken cancellation) => throw Hang(cancellation);

        public Stream Read(string name, CancellationToken cancellation) => throw Hang(cancellation);

        public void Write(string name, Action<Stream> content, CancellationToken cancellation) => throw Hang(cancellation);

        public void Delete(string name, CancellationToken cancellation) => throw Hang(cancellation);

        private static OperationCanceledException Hang(CancellationToken cancellation)
        {
            Task.Delay(Timeout.Infinite, cancellation).Wait(cancellation);
            return new(cancellation);
        }
    }
}
