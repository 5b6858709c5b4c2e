using Tenet.CommandLine;
using Tenet.Protocol.Versions;

namespace Tenet.App.Checking;

/// <summary>What the check says about one file: a line for each remark.</summary>
internal sealed class Remarks(string path)
{
    private readonly List<(string Level, string Text)> _all = [];

    public bool HasObstacle => _all.Exists(static remark => remark.Level == "obstacle");

    public bool HasUnknown => _all.Exists(static remark => remark.Level == "unknown");

    /// <summary>True if the check has seen etcd's program.</summary>
    public bool KnowsProgram { get; set; }

    public void Obstacle(string text) => _all.Add(("obstacle", text));

    public void Unknown(string text) => _all.Add(("unknown", text));

    public void Note(string text) => _all.Add(("note", text));

    public IEnumerable<string> Lines()
    {
        // The server may warn of what it also refuses. The refusal was added first, so it stays.
        foreach ((string level, string text) in _all.DistinctBy(static remark => remark.Text))
            yield return Line(level, text);
        string version = KnowsProgram ? "" : $". etcd's version was not checked: it must be {OldestEtcd.Version} or later";
        if (!HasObstacle && !HasUnknown)
            yield return Line("note", $"Tenet accepts these settings. Certificates and data were not opened{version}");
    }

    private string Line(string level, string text)
    {
        string place = text.StartsWith(path + ",", StringComparison.Ordinal) ? "" : path + ": ";
        return $"{level}: {TerminalText.Safe((place + text).ReplaceLineEndings(" "))}";
    }
}
