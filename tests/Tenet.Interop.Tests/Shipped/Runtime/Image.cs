using System.Globalization;

namespace Tenet.Interop.Tests.Shipped.Runtime;

/// <summary>An unpacked image and its configuration.</summary>
internal sealed record Image(string Root)
{
    public string User { get; init; } = "";

    public string WorkingDirectory { get; init; } = "";

    public string[] Variables { get; init; } = [];

    public string[] EntryPoint { get; init; } = [];

    public string[] Command { get; init; } = [];

    public string[] HealthCheck { get; init; } = [];

    /// <summary>Docker's and Kubernetes' rule: an entry point drops the image's command, and an empty list counts as not given.</summary>
    public string[] CommandLine(string[] entryPoint, string[] arguments)
    {
        if (entryPoint.Length > 0)
            return [.. entryPoint, .. arguments];
        return [.. EntryPoint, .. arguments.Length > 0 ? arguments : Command];
    }

    /// <summary>Finds a user, by name or number, in the image's /etc/passwd.</summary>
    public (int User, int Group) Account(string user)
    {
        if (user.Length == 0)
            return (0, 0);
        string[] fields = File.ReadLines(Path.Combine(Root, "etc/passwd")).Select(static line => line.Split(':')).Single(fields => fields[0] == user || fields[2] == user);
        return (int.Parse(fields[2], CultureInfo.InvariantCulture), int.Parse(fields[3], CultureInfo.InvariantCulture));
    }
}
