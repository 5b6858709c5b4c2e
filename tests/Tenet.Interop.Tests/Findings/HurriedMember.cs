using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Findings;

/// <summary>A cluster of one, whose clocks the test moves forward.</summary>
internal sealed class HurriedMember(Cluster cluster, string clockFile)
{
    private long _seconds;

    public static string? Library { get; } = OperatingSystem.IsLinux()
        ? Directory.GetDirectories("/usr/lib").Select(static folder => $"{folder}/faketime/libfaketimeMT.so.1").FirstOrDefault(File.Exists)
        : null;

    public ClusterMember Member => cluster.Members[0];

    public Observer Observer { get; } = Observer.Of(cluster);

    public static async Task RunAsync(string[] flags, Func<HurriedMember, Task> body)
    {
        using Scratch scratch = new();
        await File.WriteAllTextAsync(scratch["clock"], "+0");
        Dictionary<string, string> variables = new()
        {
            ["LD_PRELOAD"] = Library!,
            ["FAKETIME_TIMESTAMP_FILE"] = scratch["clock"],
            ["FAKETIME_NO_CACHE"] = "1",
            ["FAKETIME_FORCE_MONOTONIC_FIX"] = "1",
            ["FAKETIME_DISABLE_SHM"] = "1",
            ["NO_FAKE_STAT"] = "1",
        };
        await Cluster.RunAsync(new() { TenetFlags = flags }, [Binaries.Built("tenet") with { Variables = variables }], cluster => body(new(cluster, scratch["clock"])));
    }

    public async Task SkipAsync(TimeSpan time)
    {
        await File.WriteAllTextAsync(clockFile + ".new", $"+{_seconds += (long)time.TotalSeconds}");
        File.Move(clockFile + ".new", clockFile, overwrite: true);
    }

    /// <summary>Lets so much time pass between two looks, and then does something.</summary>
    public void Hurry(int seconds, Func<Task>? then = null) => Observer.Meanwhile = async () =>
    {
        await SkipAsync(TimeSpan.FromSeconds(seconds));
        await (then?.Invoke() ?? Task.CompletedTask);
    };
}

/// <summary>A test that needs libfaketime.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class HurriedFactAttribute : FactAttribute
{
    public HurriedFactAttribute() => Skip = HurriedMember.Library is null ? "needs libfaketime: run eng/get-faketime.sh" : null;
}
