using Tenet.Protocol.Versions;

namespace Tenet.Peer;

/// <summary>Decides which versions can communicate (docs/spec/consensus.md, 4.2). Only major and minor version count.</summary>
internal static class PeerVersion
{
    /// <summary>The version of a member without version headers.</summary>
    private static readonly Version Unsaid = new(2, 0, 0);

    private static readonly Version Own = Version.Parse(Tenet.Server.MemberOptions.ServerVersion);

    /// <summary>Parses a header; false if it is not a version.</summary>
    public static bool TryParse(string? header, out Version version)
    {
        version = Unsaid;
        if (string.IsNullOrEmpty(header))
            return true;
        // Pre-release and build metadata after the version are ignored.
        int end = header.AsSpan().IndexOfAny('-', '+');
        string[] parts = (end < 0 ? header : header[..end]).Split('.');
        if (parts.Length != 3 || !TryNumber(parts[0], out int major) || !TryNumber(parts[1], out int minor) || !TryNumber(parts[2], out int patch))
            return false;
        version = new Version(major, minor, patch);
        return true;
    }

    /// <summary>
    /// True if this member can communicate with a member of this version, which supports clusters from <paramref name="minCluster"/> on.
    /// </summary>
    public static bool IsCompatible(Version server, Version minCluster) => !OldestEtcd.IsOlder(server) && Compare(minCluster, Own) <= 0;

    /// <summary>
    /// True if a member of this version applies all requests exactly as this one does. Older patch versions of etcd have differences
    /// (docs/reference/migration.md), which could make the data of members differ.
    /// </summary>
    public static bool AppliesAlike(Version server) => server == Own || server.Minor switch
    {
        < 5 => false,
        5 => server.Build >= 33,
        6 => server.Build >= 14,
        7 => server.Build >= 1,
        _ => true,
    };

    private static int Compare(Version left, Version right) => (left.Major, left.Minor).CompareTo((right.Major, right.Minor));

    private static bool TryNumber(string text, out int number) =>
        int.TryParse(text, System.Globalization.NumberStyles.None, System.Globalization.CultureInfo.InvariantCulture, out number);
}
