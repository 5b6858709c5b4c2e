namespace Tenet.App.Tests.Starts;

/// <summary>Compares Tenet's answer to a case with the table's.</summary>
internal static class StartComparison
{
    /// <summary>Describes a difference that the table lacks, or one that it lists but that does not occur; null if the table is right.</summary>
    public static string? Difference(StartCase start, (string Answer, SortedDictionary<string, string>? Fields) tenet, string etcdDefaults, SortedDictionary<string, string> tenetDefaults)
    {
        string answer = tenet.Fields is null ? tenet.Answer : StartFields.Answer(tenet.Fields, tenetDefaults);
        bool isSame = tenet.Fields is not null && start.Etcd.StartsWith(StartCase.Starts + "{", StringComparison.Ordinal)
            ? AreSame(start.Etcd, tenet.Fields, etcdDefaults, tenetDefaults)
            : answer == start.Etcd;
        if (start.Tenet is null)
            return isSame ? null : $"{start.Text}\n\t{start.Etcd}\n\ttenet {answer}";
        string[] meant = start.Tenet.Split(" # ", 2);
        if (isSame)
            return $"{start.Text}\n\t{start.Etcd}\n\tno difference, but the table has one: {start.Tenet}";
        return meant.Length == 2 && meant[0] == answer ? null : $"{start.Text}\n\t{start.Etcd}\n\ttenet {answer}\n\tbut the table has: {start.Tenet}";
    }

    /// <summary>True if each setting that both programs know has the same value in both, or is at its default in both.</summary>
    private static bool AreSame(string etcd, SortedDictionary<string, string> tenet, string etcdDefaults, SortedDictionary<string, string> tenetDefaults)
    {
        SortedDictionary<string, string> changed = StartFields.Of(etcd[StartCase.Starts.Length..]);
        foreach ((string name, string standard) in StartFields.Of(etcdDefaults[StartCase.Starts.Length..]))
        {
            if (!tenet.TryGetValue(name, out string? value))
                continue;
            bool isChanged = changed.TryGetValue(name, out string? expected);
            if (value != (isChanged ? expected : standard) && (isChanged || value != tenetDefaults[name]))
                return false;
        }

        return true;
    }
}
