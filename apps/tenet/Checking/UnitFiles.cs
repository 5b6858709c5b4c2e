namespace Tenet.App.Checking;

/// <summary>Finds the files of a unit. A unit in one of systemd's directories shows where its machine's root is, also in a copied tree.</summary>
internal sealed class UnitFiles
{
    /// <summary>The first has precedence.</summary>
    private static readonly string[] Places = ["/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];

    private readonly string[] _directories;
    private readonly string? _root;

    public UnitFiles(string path)
    {
        path = Path.GetFullPath(path);
        // A drop-in stands for its unit.
        if (Path.GetDirectoryName(path) is { } parent && parent.EndsWith(".service.d", StringComparison.Ordinal))
            path = parent[..^".d".Length];
        string directory = Path.GetDirectoryName(path)!;
        Name = Path.GetFileName(path);
        _root = Array.Find(Places, place => directory.EndsWith(place, StringComparison.Ordinal)) is { } found ? directory[..^found.Length] : null;
        _directories = _root is null ? [directory] : [.. Places.Select(place => _root + place)];
    }

    public string Name { get; }

    /// <summary>False for a single copy, which may be of another machine.</summary>
    public bool IsInstalled => _root is not null;

    /// <summary>Where a file that the unit names is found.</summary>
    public string Locate(string path) => _root + path;

    /// <summary>The unit and its drop-ins, in the order in which they are read.</summary>
    public IEnumerable<string> All()
    {
        string[] names = Name.Split('@') is [var prefix, _] ? [Name, prefix + "@.service"] : [Name];
        IEnumerable<string> dropIns = Everywhere(names.Append("service").Select(static name => name + ".d"))
            .Where(Directory.Exists)
            .SelectMany(static directory => Directory.GetFiles(directory, "*.conf"))
            .DistinctBy(Path.GetFileName)
            .OrderBy(Path.GetFileName, StringComparer.Ordinal);
        return Everywhere(names).Where(File.Exists).Take(1).Concat(dropIns);
    }

    private IEnumerable<string> Everywhere(IEnumerable<string> names) => names.SelectMany(name => _directories.Select(directory => Path.Combine(directory, name)));
}
