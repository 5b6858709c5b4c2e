namespace Tenet.TestSupport.Processes;

/// <summary>Where the programs lie that these tests start.</summary>
internal static class Binaries
{
    /// <summary>Real etcd, the newest that is packaged for Debian (3.5.30).</summary>
    public static ServerBinary NewEtcd { get; } = ServerBinary.Etcd("etcd 3.5.30", EtcdPrograms.New("etcd"));

    /// <summary>Real etcd, an older one (3.5.16).</summary>
    public static ServerBinary OldEtcd { get; } = ServerBinary.Etcd("etcd 3.5.16", EtcdPrograms.Old("etcd"));

    /// <summary>Real etcd 3.6, which not every machine has; see <c>NewerEtcdDataAttribute</c>.</summary>
    public static ServerBinary Etcd36 { get; } = ServerBinary.Etcd("etcd 3.6", EtcdPrograms.Of("3.6", "etcd"), "3.6");

    /// <summary>Real etcd 3.7, likewise.</summary>
    public static ServerBinary Etcd37 { get; } = ServerBinary.Etcd("etcd 3.7", EtcdPrograms.Of("3.7", "etcd"), "3.7");

    /// <summary>
    /// What is under test: Tenet as it was built beside these tests. TENET_INTEROP_SUBJECT=etcd puts real etcd there instead, which shows
    /// whether a difference lies in Tenet or in the test.
    /// </summary>
    public static ServerBinary Subject { get; } = Environment.GetEnvironmentVariable("TENET_INTEROP_SUBJECT") == "etcd"
        ? NewEtcd
        : Built("tenet");

    public static string Etcdctl { get; } = EtcdPrograms.New("etcdctl");

    public static string Etcdutl { get; } = EtcdPrograms.New("etcdutl");

    /// <summary>
    /// A program of Tenet's: as it was built beside these tests, or the native one that <c>./dev publish</c> made in the directory that
    /// TENET_PROGRAMS names.
    /// </summary>
    public static ServerBinary Built(string name) =>
        Environment.GetEnvironmentVariable("TENET_PROGRAMS") is { Length: > 0 } directory
            ? ServerBinary.Native(name, Path.GetFullPath(Path.Combine(directory, name, name)))
            : ServerBinary.Dotnet(name, Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "..", "..", name, Path.GetFileName(AppContext.BaseDirectory.TrimEnd('/')), $"{name}.dll")));

    /// <summary>Why tests that need real etcd cannot run here, or null.</summary>
    public static string? Missing() => EtcdPrograms.Missing(NewEtcd.Path, OldEtcd.Path, Etcdctl, Etcdutl);
}

/// <summary>One program and how it is started. <c>EtcdRelease</c> is 3.5, 3.6 or 3.7 for etcd, and null for anything else.</summary>
internal sealed record ServerBinary(string Name, string Path, string FileName, string[] Prefix, string? EtcdRelease)
{
    public static ServerBinary Etcd(string name, string path, string release = "3.5") => new(name, path, path, [], release);

    public static ServerBinary Dotnet(string name, string path) =>
        new(name, path, Environment.ProcessPath is { } host && host.EndsWith("/dotnet", StringComparison.Ordinal) ? host : "dotnet", [path], null);

    public static ServerBinary Native(string name, string path) => new(name, path, path, [], null);

    public bool IsEtcd => EtcdRelease is not null;

    public bool IsEtcd35 => EtcdRelease == "3.5";

    /// <summary>Variables that it gets besides those of the tests.</summary>
    public IReadOnlyDictionary<string, string>? Variables { get; init; }

    /// <summary>A flag that etcd 3.5 has only in an experimental form.</summary>
    public string Renamed(string flag) => IsEtcd35 ? $"--experimental-{flag}" : $"--{flag}";

    /// <summary>The etcdctl or etcdutl that belongs to this etcd.</summary>
    public string Beside(string tool) => System.IO.Path.Combine(System.IO.Path.GetDirectoryName(Path)!, tool);

    public override string ToString() => Name;
}
