using Tenet.Protocol.Findings;

namespace Tenet.Protocol.Tenetpb;

internal sealed partial class Finding
{
    /// <summary>False for what is only worth knowing.</summary>
    public bool IsProblem => Level != Levels.Info;

    /// <summary>Each code needs a row in docs/operations/status.md.</summary>
    public static Finding Of(string code, string level, string title, string text, string remedy, string subject = "") =>
        new() { Code = code, Level = level, Title = title, Text = text, Remedy = remedy, Subject = subject };

    /// <summary>The same, for what is not the fault of the member that reports it.</summary>
    public Finding OfCluster() => new(this) { IsOfCluster = true };

    /// <summary>The same, for what concerns these members, whoever reports it.</summary>
    public Finding OfMembers(IEnumerable<string> names) => new(OfCluster()) { Members = { names } };
}
