using Tenet.Bolt;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Offline;
using Tenet.Offline.Output;
using Tenet.Utl.Doctor;

namespace Tenet.Utl.Tests.Support;

/// <summary>Short ways to look at, and to damage, what is on a simulated disk.</summary>
internal static class Disks
{
    /// <summary>The files below a directory, by path.</summary>
    public static Dictionary<string, byte[]> Everything(this IFileSystem files, string directory = "/")
    {
        Dictionary<string, byte[]> all = new(StringComparer.Ordinal);
        foreach (string name in files.List(directory))
        {
            string path = Path.Combine(directory, name);
            if (files.DirectoryExists(path))
            {
                foreach ((string inner, byte[] bytes) in files.Everything(path))
                    all.Add(inner, bytes);
            }
            else
            {
                all.Add(path, files.ReadFile(path));
            }
        }

        return all;
    }

    /// <summary>The segments of the sample member's log, in order.</summary>
    public static string[] Segments(this IFileSystem files) =>
        [.. files.List(SampleMember.Directory.Wal).Where(static name => name.EndsWith(".wal", StringComparison.Ordinal)).Select(static name => $"{SampleMember.Directory.Wal}/{name}")];

    /// <summary>Changes the sample member's database behind its back.</summary>
    public static void ChangeDatabase(this SimFileSystem files, Action<BoltWriteTransaction> change)
    {
        using BoltDatabase database = BoltDatabase.Open(files, SampleMember.Directory.Database, new BoltOptions());
        using BoltWriteTransaction transaction = database.BeginWrite();
        change(transaction);
        transaction.Commit();
    }

    public static DoctorReport Examine(this IFileSystem files, DataDirectory? directory = null) =>
        new DirectoryExamination(files, NoProgress.Instance).Run(directory ?? SampleMember.Directory);

    /// <summary>The finding there must be, and no other of warning or worse.</summary>
    public static Finding Only(this DoctorReport report)
    {
        Finding[] worst = [.. report.Findings.Where(finding => finding.Severity == report.Worst)];
        return worst.Length == 1 ? worst[0] : throw new Xunit.Sdk.XunitException($"one finding was expected:\n{string.Join('\n', report.Findings)}");
    }
}
