using System.Collections.Concurrent;
using System.Diagnostics;
using Tenet.Interop.Tests.Field;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Failover;

/// <summary>etcd's Go client, one for each member. Each is a process of <c>tests/clients/writer</c>.</summary>
internal static class GoCounters
{
    public static string Go { get; } = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/tenet-client-suites/go/usr/lib/go");

    public static Task BuildAsync(Site site) => Host.RunLongAsync(ShippedFiles.PathOf("tests/clients/writer.sh"), site["writer"]);

    public static Counter Start(Site site, StruckCluster cluster, StruckMember member)
    {
        Process writer = Tool.Start(site["writer"], [member.Url, site.IntermediateCa, cluster.Caller.CertFile, cluster.Caller.KeyFile]);
        ConcurrentDictionary<string, TaskCompletionSource<Answer>> open = new();
        Task reading = ReadAsync(writer.StandardOutput, open);
        site.AtEnd(async () =>
        {
            writer.Kill();
            await reading;
            writer.Dispose();
        });

        string key = $"go/{member.Name}";
        return new Counter("etcd's Go client", key, member, mark =>
        {
            TaskCompletionSource<Answer> answer = open[mark] = new(TaskCreationOptions.RunContinuationsAsynchronously);
            writer.StandardInput.WriteLine($"{key} {mark}");
            return answer.Task.WaitAsync(Site.WaitMax);
        });
    }

    private static async Task ReadAsync(StreamReader lines, ConcurrentDictionary<string, TaskCompletionSource<Answer>> open)
    {
        while (await lines.ReadLineAsync() is { } line)
        {
            string[] words = line.Split(' ', 3);
            open[words[0]].SetResult(words[1] == "failed" ? new Failed(words[2]) : new Written(long.Parse(words[1], null), long.Parse(words[2], null)));
        }
    }
}
