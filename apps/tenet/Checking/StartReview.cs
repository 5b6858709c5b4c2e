using Tenet.App.CommandLine;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Settings;

namespace Tenet.App.Checking;

/// <summary>Gives a start to the server's own readers and checks, and takes the place of their log. It opens no port, certificate or directory.</summary>
internal sealed class StartReview(MemberStart start, Remarks remarks) : ILog
{
    private FlagValues _flags = new();

    public void Run()
    {
        if (start.Command is not [var program, .. var arguments] || !MemberStart.IsServer(program))
        {
            remarks.Unknown("it does not start etcd itself, and a script can set anything. Give /proc/<pid> of the running etcd instead");
            return;
        }

        if (arguments is [[>= 'a' and <= 'z', ..], ..])
        {
            remarks.Unknown("it runs a subcommand, and only the flags of a plain member are checked");
            return;
        }

        bool isParsed = Parse(arguments);
        string file = ConfigurationFile.PathOf(_flags, start.Variables);
        string? text = file.Length > 0 ? start.ReadFile(file) : null;
        try
        {
            if (text is null)
                EnvironmentVariables.Apply(KnownVariables(), _flags, this);
            else
                ConfigurationFile.Read(file, text, _flags = new FlagValues { AreFromFile = true });
            Judge(isWhole: isParsed && !remarks.HasUnknown);
        }
        catch (FlagsRefusedException refused)
        {
            remarks.Obstacle(refused.Message);
        }
    }

    public bool IsEnabled(LogLevel level) => level >= LogLevel.Warn;

    public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
    {
        if (fields is not [{ Name: "environment-variable", Value: string variable }])
            return;
        string name = variable.Split('=')[0];
        if (level == LogLevel.Fatal)
            remarks.Obstacle($"{name} and its flag are both set. Remove one");
        else
            remarks.Note($"{name} is not a setting, and has no effect");
    }

    private bool Parse(string[] arguments)
    {
        if (arguments.Any(static argument => argument.Contains(MemberStart.Unknown)))
            remarks.Unknown("an argument gets its value from outside the file. Give /proc/<pid> of the running etcd instead");
        ParsedArguments parsed = FlagParser.Parse([.. arguments.Select(static argument => argument.ReplaceLineEndings(" "))], _flags);
        string[] problems = parsed.Problem?.Replace("\n(", " (", StringComparison.Ordinal).Split('\n') ?? [];
        foreach (string problem in problems.Where(static problem => !problem.Contains(MemberStart.Unknown)))
            remarks.Obstacle(problem);
        if (parsed.Rest is [var word, ..] && !word.Contains(MemberStart.Unknown))
            remarks.Obstacle($"argument {arguments.Length - parsed.Rest.Count + 1} is not a flag. A switch takes its value after =");
        return parsed is { Problem: null, Rest: [] };
    }

    private Dictionary<string, string> KnownVariables()
    {
        Dictionary<string, string> known = new(start.Variables);
        foreach (Flag flag in FlagTable.All.Where(flag => start.Variables.GetValueOrDefault(flag.Variable, "").Contains(MemberStart.Unknown)))
        {
            remarks.Unknown($"{flag.Variable} gets its value from outside the file. Give /proc/<pid> of the running etcd instead");
            known.Remove(flag.Variable);
        }

        return known;
    }

    /// <summary>While a value is missing, its default could contradict the others. Then each value is judged only by itself.</summary>
    private void Judge(bool isWhole)
    {
        List<FlagsRefusedException> refusals = isWhole ? Configuration.Refusals(_flags) : _flags.Refusals;
        foreach (FlagsRefusedException refused in refusals)
            remarks.Obstacle(refused.Message);
        foreach (string note in StartWarnings.OfOldFlags(_flags).Concat(_flags.Notes))
            remarks.Note(note);
        if (_flags.Switch("force-new-cluster"))
            remarks.Obstacle("--force-new-cluster is set, so Tenet's first start would be refused, or would split this member from its cluster. Remove it");
        if (!isWhole || refusals.Count > 0)
            return;
        JudgeDirectory(FlagOptions.Read(_flags).Member.DataDirectory);
        _ = FlagOptions.Archive(_flags);
    }

    private void JudgeDirectory(string directory)
    {
        if (!Path.IsPathRooted(directory))
            remarks.Note("it names no absolute data directory. Make sure that Tenet starts on etcd's, or the member is empty");
        else if (!start.Keeps(directory))
            remarks.Obstacle($"{directory} is on no lasting volume, so a new pod starts empty. Move by snapshot instead");
    }
}
