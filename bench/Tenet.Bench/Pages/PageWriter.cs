namespace Tenet.Bench.Pages;

/// <summary>Writes a benchmark's report into the manual, with its command, commit, version of etcd and hardware.</summary>
internal sealed class PageWriter(string command, string caption)
{
    private const int CommitDigits = 8;
    private static readonly Executable Git = new("git");

    /// <summary>Returns null, and says why, if this run may not change the manual. Call it before the run, so that nobody waits in vain.</summary>
    public static PageWriter? For(string group, BenchOptions options, ServerProgram etcd, ServerProgram tenet)
    {
        if (!Path.Exists(".git") || !File.Exists(MarkedTables.Page))
            return Refuse("it was not started at the root of a checkout");
        string command = options.Command(group);
        string[] known = [.. MarkedTables.Commands(File.ReadAllText(MarkedTables.Page)).Where(each => each.Split(' ')[0] == group)];
        if (!known.Contains(command))
            return Refuse(known is [] ? "the manual has no table of this benchmark" : $"its options differ from those of the tables: {string.Join("; ", known)}");
        Executable[] programs = [tenet.Server, tenet.Client, tenet.Utility];
        if (programs.FirstOrDefault(static program => !program.Exists || program.IsManaged) is { } wrong)
            return Refuse($"{wrong.Path} is not a native program; run ./dev publish");

        // The .NET client is compiled into this driver, so its commit is that of the checkout.
        string head = Git.Output("rev-parse", "HEAD").Trim();
        string commit = group == "client" ? head : tenet.Server.VersionField("Git SHA");
        if (commit.Length < CommitDigits || !commit.All(char.IsAsciiHexDigit))
            return Refuse($"{tenet.Server.Path} does not name its commit; run ./dev publish");
        bool edited = commit == head && Git.Output("status", "--porcelain", "--", ".", ":!*.md", ":!docs", ":!tests").Length > 0;
        string changes = edited ? " with uncommitted changes" : "";
        string beside = !BenchOptions.IsTenetAlone(group) && options.WantsServer(etcd.Name) ? $", beside {etcd.Name}" : "";
        return new PageWriter(command, $"`./dev bench {command}` at commit {commit[..CommitDigits]}{changes}{beside}, on {Hardware.Describe(options.Directory)}.");
    }

    public void Write(Report report)
    {
        if (MarkedTables.Replace(File.ReadAllText(MarkedTables.Page), command, report.Tables + caption) is not { } text)
            return;
        File.WriteAllText(MarkedTables.Page, text);
        Console.Error.WriteLine($"bench: wrote the table of \"{command}\" into {MarkedTables.Page}");
        Headline.Write();
    }

    private static PageWriter? Refuse(string reason)
    {
        Console.Error.WriteLine($"bench: this run changes no page, because {reason}");
        return null;
    }
}
