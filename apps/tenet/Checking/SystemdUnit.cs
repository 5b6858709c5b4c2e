using System.Text.RegularExpressions;

namespace Tenet.App.Checking;

/// <summary>Works out the command and the environment of a systemd service.</summary>
internal sealed partial class SystemdUnit(string path, Remarks remarks)
{
    private readonly UnitFiles _files = new(path);
    private readonly List<(string Key, string Value)> _service = [];
    private readonly Dictionary<string, string> _variables = [];

    public MemberStart Read()
    {
        foreach (string file in _files.All())
            ReadSections(Text(file));
        EnvironmentFile.Assign(_variables, Values("Environment").SelectMany(UnitWords.Split));
        foreach (string file in Values("EnvironmentFile"))
            ReadVariables(file);
        foreach (string name in Values("UnsetEnvironment").SelectMany(UnitWords.Split))
            _variables.Remove(name);
        string directory = Values("WorkingDirectory").LastOrDefault("/").TrimStart('-');
        return new(Command(), _variables) { ReadFile = file => Text(_files.Locate(Path.Combine(directory, file))) };
    }

    private string Text(string file)
    {
        string text = SettingsFile.Read(file);
        if (file != Path.GetFullPath(path))
            remarks.Note($"read {file} too");
        return text;
    }

    private void ReadSections(string text)
    {
        // Comments go first: they may stand between the parts of a continued line.
        string lines = string.Join('\n', text.Split('\n', StringSplitOptions.TrimEntries).Where(static line => line is not ['#' or ';', ..]));
        string section = "";
        foreach (string line in (lines + "\n").Replace("\\\n", " ", StringComparison.Ordinal).Split('\n'))
        {
            if (line.StartsWith('['))
                section = line;
            else if (section == "[Service]" && line.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value])
                Add(key, value);
        }
    }

    private void Add(string key, string value)
    {
        if (value.Length == 0)
            _service.RemoveAll(setting => setting.Key == key);
        else
            _service.Add((key, Specifier().Replace(value, match => Specified(match.Value[1]))));
    }

    private string[] Values(string key) => [.. _service.Where(setting => setting.Key == key).Select(static setting => setting.Value)];

    private string Specified(char specifier) => (specifier, Path.GetFileNameWithoutExtension(_files.Name).Split('@')) switch
    {
        ('%', _) => "%",
        ('n', _) => _files.Name,
        ('N', var parts) => string.Join('@', parts),
        ('p' or 'P', var parts) => parts[0],
        ('i' or 'I', [_, { Length: > 0 } instance]) => instance,
        // No check depends on which machine it is.
        ('H' or 'l' or 'm', _) => "host",
        ('S', _) => "/var/lib",
        ('E', _) => "/etc",
        ('t', _) => "/run",
        ('d', _) => "/run/credentials/" + _files.Name,
        _ => MemberStart.Unknown.ToString(),
    };

    private void ReadVariables(string setting)
    {
        string file = _files.Locate(setting.TrimStart('-'));
        string[] found = Matches(file);
        bool mayBeMissing = setting.StartsWith('-') && _files.IsInstalled && !file.Contains(MemberStart.Unknown);
        if (found.Length == 0 && mayBeMissing)
            remarks.Note($"the optional file {file} does not exist");
        else if (found.Length == 0)
            remarks.Unknown($"it reads {file}, which is not here. Give the installed unit, on the member's machine");
        foreach ((string name, string value) in found.SelectMany(one => EnvironmentFile.Parse(Text(one), isForShell: false)))
            _variables[name] = value;
    }

    /// <summary>Throws for a directory that may not be read, so that its files do not count as missing.</summary>
    private static string[] Matches(string pattern)
    {
        try
        {
            return Path.GetDirectoryName(pattern) is { Length: > 0 } directory ? [.. Directory.GetFiles(directory, Path.GetFileName(pattern)).Order(StringComparer.Ordinal)] : [];
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    private string[] Command()
    {
        if (Values("ExecStart") is not [var line] || UnitWords.Split(line) is not [var first, .. var words])
            throw new FormatException("a unit needs exactly one ExecStart. Give the installed unit, so that its drop-ins are found");
        string program = first.TrimStart('-', '+', '!', '@', ':');
        string prefixes = first[..^program.Length];
        IEnumerable<string> arguments = words.Skip(prefixes.Contains('@') ? 1 : 0);
        return [program, .. prefixes.Contains(':') ? arguments : arguments.SelectMany(Expanded)];
    }

    /// <summary><c>$NAME</c> as a whole word gives any number of arguments, and <c>${NAME}</c> is a part of one.</summary>
    private List<string> Expanded(string word) => word is ['$', not ('{' or '$'), ..]
        ? UnitWords.Split(ValueOf(word[1..]))
        : [Variable().Replace(word, match => match.Groups[1].Success ? ValueOf(match.Groups[1].Value) : "$")];

    private string ValueOf(string name) => _variables.GetValueOrDefault(name, remarks.HasUnknown ? MemberStart.Unknown.ToString() : "");

    [GeneratedRegex("%[%A-Za-z]")]
    private static partial Regex Specifier();

    [GeneratedRegex(@"\$\$|\$\{(\w+)\}")]
    private static partial Regex Variable();
}
