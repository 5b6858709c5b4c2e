using System.Diagnostics;

namespace Tenet.Bench.Pages;

/// <summary>Runs the command of each table in the manual, so that all figures come from one commit and one machine.</summary>
internal static class AllTables
{
    /// <summary>Each benchmark gets a new process, and a failed one does not keep the others from running.</summary>
    public static int Run(string[] places)
    {
        if (BenchOptions.Parse(places) is not { Groups.Length: > 1 } options || options.Command("all") != "all")
        {
            Console.Error.WriteLine("bench: all takes only --tenet, --tenetctl, --tenetutl and --directory");
            return 2;
        }

        List<string> failed = [];
        foreach (string command in MarkedTables.Commands(File.ReadAllText(MarkedTables.Page)))
        {
            using Process bench = Process.Start(Environment.ProcessPath!, [.. command.Split(' '), .. places]);
            bench.WaitForExit();
            if (bench.ExitCode != 0)
                failed.Add(command);
        }

        foreach (string command in failed)
            Console.Error.WriteLine($"bench: \"{command}\" has failed, so its table is unchanged");
        return failed is [] ? 0 : 1;
    }
}
