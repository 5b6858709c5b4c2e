using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using static Tenet.Interop.Tests.Limits.LimitedMember;

namespace Tenet.Interop.Tests.Limits;

/// <summary>The memory limit of a container changes under a running member. Plain files stand in for those of its cgroup, in a mount namespace of its own.</summary>
[Trait("Run", "Long")]
public sealed class ResizeTests : IDisposable
{
    private readonly Scratch _files = new();

    /// <summary>The directory of this process's cgroup, in v1 or v2; null if it has no memory controller.</summary>
    private static string? Cgroup => File.ReadLines("/proc/self/cgroup")
        .Select(static line => line.Split(':', 3))
        .Select(static group => $"/sys/fs/cgroup/{group[1]}{group[2]}")
        .FirstOrDefault(static directory => File.Exists($"{directory}/memory.max") || File.Exists($"{directory}/memory.limit_in_bytes"));

    public void Dispose() => _files.Dispose();

    [CgroupFact]
    public async Task A_member_uses_a_higher_limit_and_keeps_a_lower_one()
    {
        await using LimitedMember member = await StartInAsync(64, asInImage: true);
        int keys = 0;
        async Task<GrpcReply<PutResponse>> GrowAsync() => await member.Client.PutAsync($"k/{keys++}/{new string('k', 100_000)}", "");
        await Eventually.TrueAsync("the index is full", async _ => (await GrowAsync()).Text.Contains("fill the memory limit", StringComparison.Ordinal));

        // More than the address space that the runtime would have reserved for the first limit.
        await ResizeAsync(member, 2048, stateMebibytes: 1041);
        while (keys < 3_000)
            Assert.Equal("", (await GrowAsync()).Text);

        await ResizeAsync(member, 256, stateMebibytes: 100);
        await Eventually.TrueAsync("a warning", () => member.Server.Log.Contains("holds more than fits", StringComparison.Ordinal));
        AssertRefused(await GrowAsync(), 8, "fill the memory limit");
        await ResizeAsync(member, 1024, stateMebibytes: 503);
        await member.AssertServesAsync();
    }

    [CgroupFact]
    public async Task A_member_takes_a_limit_that_was_too_low_after_keys_are_deleted_and_compacted()
    {
        await using LimitedMember member = await StartInAsync(1024, asInImage: true);
        for (int i = 0; i < 1_000; i++)
            await member.PutAsync($"k/{i % 100}/{i}/{new string('k', 100_000)}", 0);
        await ResizeAsync(member, 128, stateMebibytes: 33);
        await Eventually.TrueAsync("a warning", () => member.Server.Log.Contains("'tenetctl usage' shows what the data takes", StringComparison.Ordinal));

        long revision = 0;
        for (int part = 0; part < 100;)
        {
            var deletion = await member.Client.DeleteAsync(new() { Key = Key($"k/{part}/"), RangeEnd = Key($"k/{part}0") });
            if (deletion.Text.Contains("compact the history first", StringComparison.Ordinal))
                Assert.Equal("", (await member.Client.CompactAsync(revision)).Text);
            else
                (revision, part) = (deletion.Value.Header.Revision, part + 1);
        }

        Assert.Equal("", (await member.Client.CompactAsync(revision)).Text);

        // Such a member collects its garbage once a minute.
        bool HasLimit() => member.Server.Log.Contains($"\"heap-bytes\":{96 * Mebibyte}", StringComparison.Ordinal);
        await Eventually.TrueAsync("the runtime has the limit", _ => Task.FromResult(HasLimit()), TimeSpan.FromMinutes(3));
        await member.AssertServesAsync();
    }

    [CgroupFact]
    public async Task Buffers_shrink_with_the_limit_and_the_flag_stays_in_force()
    {
        await using LimitedMember member = await StartInAsync(4096, asInImage: false, "--memory-limit=2GiB");
        for (int i = 0; i < 100; i++)
            await member.PutAsync("large", 1_000_000);
        await ResizeAsync(member, 128, stateMebibytes: 33);
        await Eventually.TrueAsync("the runtime has the limit", () => member.Server.Log.Contains($"\"heap-bytes\":{96 * Mebibyte}", StringComparison.Ordinal));
        for (int i = 0; i < 300; i++)
            await member.PutAsync("large", 1_000_000);

        await ResizeAsync(member, 8192, stateMebibytes: 1041);
        await Eventually.TrueAsync("an idle member has its new budget", async _ => await member.MetricAsync("tenet_memory_budget_bytes") > 500 * Mebibyte);
    }

    [CgroupFact]
    public async Task Outside_the_image_a_member_grows_within_its_address_space_and_says_so()
    {
        await using LimitedMember member = await StartInAsync(256, asInImage: false);
        await ResizeAsync(member, 2048, stateMebibytes: 302);
        await Eventually.TrueAsync("a warning", () => member.Server.Log.Contains("restart it to use all", StringComparison.Ordinal));
    }

    private Task<LimitedMember> StartInAsync(long mebibytes, bool asInImage, params string[] flags)
    {
        const string Mounts = """for file in "$0"/*; do [ ! -e "$1/${file##*/}" ] || mount --bind "$file" "$1/${file##*/}" || exit; done; shift; exec "$@" """;
        Limit(mebibytes);
        ServerBinary tenet = Binaries.Subject;
        IEnumerable<string> variables = File.ReadLines(Path.Combine(SourceTree.Root, "packaging/docker/Dockerfile"))
            .Where(line => asInImage && line.StartsWith("ENV DOTNET_", StringComparison.Ordinal))
            .Select(static line => line["ENV ".Length..]);
        string[] command = ["--mount", "sh", "-c", Mounts, _files.Path, Cgroup!, "env", .. variables, tenet.FileName, .. tenet.Prefix];
        return StartAsync(tenet with { FileName = "unshare", Prefix = command }, ["--unsafe-no-fsync", .. flags]);
    }

    private async Task ResizeAsync(LimitedMember member, long mebibytes, int stateMebibytes)
    {
        Limit(mebibytes);
        await Eventually.TrueAsync($"the member plans with {mebibytes} MiB", async _ => Math.Abs(await member.MetricAsync("tenet_memory_state_max_bytes") / Mebibyte - stateMebibytes) < 2);
    }

    private void Limit(long mebibytes)
    {
        File.WriteAllText(_files["memory.stat"], $"hierarchical_memory_limit {mebibytes * Mebibyte}\ntotal_inactive_file 0\ninactive_file 0\n");
        foreach (string name in (string[])["memory.usage_in_bytes", "memory.current"])
            File.WriteAllText(_files[name], $"{Mebibyte}\n");
        foreach (string name in (string[])["memory.limit_in_bytes", "memory.max"])
            File.WriteAllText(_files[name], $"{mebibytes * Mebibyte}\n");
    }

    private sealed class CgroupFactAttribute : FactAttribute
    {
        public CgroupFactAttribute() => Skip = OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess && Cgroup is not null ? null : "it needs root, and a cgroup with a memory controller";
    }
}
