using System.Globalization;
using System.Text;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Tenet.KeyFiles;

/// <summary>Reads nested JSON or YAML as keys from which Tenet.Extensions.Configuration gives the values that .NET gives for that JSON.</summary>
/// <param name="events">JSON or a <see cref="YamlTree"/>, which both limit the depth.</param>
/// <param name="format">The format of the file.</param>
/// <param name="limits">How large the file may be.</param>
internal sealed class AppSettings(IParser events, KeyFileFormat format, KeyFileLimits limits)
{
    private const string HowRead = "The file is read as .NET reads appsettings.json. Nested names are joined with /, as in Logging/LogLevel/Default.";
    private const string HowYamlIsRead = "The file is read as nested YAML. Names are joined with /, as in server/port. Values such as no, 010 and 1e3 stay as written.";

    private readonly List<Setting> _settings = [];
    private readonly List<string> _arrays = [];
    private readonly Dictionary<string, long> _lines = new(StringComparer.OrdinalIgnoreCase);
    private readonly CountedNote _nulls = new("Nulls and empty sections get no key, so they hide no value that is set elsewhere");
    private readonly CountedNote _colons = new("A colon in a name begins a section, as in .NET, so the name a:b becomes the key a/b");
    private readonly CountedNote _truths = new("true and false become True and False, as in .NET");
    private long _pathCharacters;
    private int _openArrays;

    /// <summary>True if the settings go to .NET directly. They need not fit into keys then, so names and values stay as written.</summary>
    private bool _isValue;

    private char Separator => _isValue ? ':' : '/';

    public static bool IsName(string name) => Path.GetFileName(name).StartsWith("appsettings", StringComparison.OrdinalIgnoreCase);

    /// <summary>True if a mapping has sections, and no sign of an export: a name with a slash, wrapped bytes, or the fields of <c>get -w json</c>.</summary>
    public static bool Resembles(Func<IParser> open)
    {
        bool hasSections = false;
        try
        {
            if (RangeAnswer.Begins(open()))
                return false;
            IParser file = open();
            file.MoveNext();
            KeyFileReader.SkipEmptyDocuments(file);
            if (file.Current is not MappingStart)
                return false;
            file.MoveNext();
            while (file.Current is Scalar name && file.MoveNext())
            {
                hasSections |= file.Current is MappingStart or SequenceStart;
                if (name.Value.Contains('/', StringComparison.Ordinal) || SkipValue(file))
                    return false;
            }
        }
        catch (KeyFileException)
        {
            // The reader that fits the text so far reports the mistake.
        }

        return hasSections;
    }

    /// <exception cref="KeyFileException">.NET would refuse the file, or keys cannot say the same.</exception>
    public KeyFile Read()
    {
        events.Consume<MappingStart>();
        ReadSection("");
        EntryList entries = new(limits);
        foreach (Setting setting in _settings)
            entries.Add(Encoding.UTF8.GetBytes(setting.Name), Encoding.UTF8.GetBytes(setting.Value), setting.Line);
        string[] notes = [format == KeyFileFormat.Json ? HowRead : HowYamlIsRead, .. _colons.IfAny, .. _truths.IfAny, .. _nulls.IfAny];
        return new KeyFile(entries.All, notes) { Arrays = _arrays.ConvertAll(Encoding.UTF8.GetBytes) };
    }

    /// <summary>Reads a file that is the value of one key. It may also be a list or a scalar.</summary>
    /// <exception cref="KeyFileException">.NET would refuse the file.</exception>
    public IReadOnlyList<Setting> ReadAsValue()
    {
        _isValue = true;
        ReadValue("", events.Current!.Start.Line);
        return _settings;
    }

    /// <returns>True if the value has the form in which an export wraps bytes or text.</returns>
    private static bool SkipValue(IParser file)
    {
        List<ParsingEvent> first = [];
        int depth = 0;
        do
        {
            ParsingEvent next = file.Consume<ParsingEvent>();
            depth += next.NestingIncrease;
            if (first.Count < 4)
                first.Add(next);
        }
        while (depth > 0);
        if (first is not [MappingStart { Style: MappingStyle.Flow }, Scalar { Style: ScalarStyle.DoubleQuoted } field, Scalar content, MappingEnd])
            return false;
        return field.Value == KeyFileReader.BytesField || (field.Value == KeyFileReader.TextField && content.Value.StartsWith(Base64Marks.Mark, StringComparison.Ordinal));
    }

    private string SegmentsOf(Scalar name)
    {
        if (_isValue)
            return name.Value;
        string advice = $"Rename it, or put the whole file into one key{(format == KeyFileFormat.Json ? " and read that with TenetValueFormat.Json" : "")}.";
        if (name.Value.Contains('/', StringComparison.Ordinal))
            throw new KeyFileException(name.Start.Line, $"The name {KeyFileException.Quote(name.Value)} has a /, which begins a section in a key. {advice}");
        if ($":{name.Value}:".Contains("::", StringComparison.Ordinal))
            throw new KeyFileException(name.Start.Line, $"The name {KeyFileException.Quote(name.Value)} is empty or has an empty part, which a key cannot express. {advice}");
        if (name.Value.Contains(':', StringComparison.Ordinal))
            _colons.Add(name.Start.Line);
        return name.Value.Replace(':', '/');
    }

    private string Below(string path) => path.Length == 0 ? "" : path + Separator;

    private void ReadSection(string prefix)
    {
        while (!events.TryConsume<MappingEnd>(out _))
        {
            Scalar name = events.Consume<Scalar>();
            ReadValue(prefix + SegmentsOf(name), name.Start.Line);
        }
    }

    private void ReadValue(string path, long line)
    {
        // Each key repeats the names of its sections, so a small file could ask for any amount of memory.
        _pathCharacters += path.Length;
        if (_pathCharacters > limits.BytesMax)
            throw new KeyFileException(line, $"The joined names are larger than {limits.BytesMax >> 20} MiB. {limits.Advice}") { Problem = KeyFileProblem.TooLarge };
        ParsingEvent start = events.Consume<ParsingEvent>();
        if (start is Scalar scalar)
            Add(path, TextOf(scalar), line);
        else if (start is SequenceStart)
            ReadArray(path, line);
        else if (events.TryConsume<MappingEnd>(out _))
            Add(path, null, line);
        else
            ReadSection(Below(path));
    }

    private void ReadArray(string path, long line)
    {
        if (_openArrays++ == 0)
            _arrays.Add(Below(path));
        // .NET binds an empty text to an empty array.
        if (events.Current is SequenceEnd)
            Add(path, "", line);
        for (int index = 0; !events.TryConsume<SequenceEnd>(out _); index++)
            ReadValue(string.Create(CultureInfo.InvariantCulture, $"{Below(path)}{index}"), events.Current!.Start.Line);
        _openArrays--;
    }

    private string? TextOf(Scalar scalar)
    {
        if (_isValue)
            return scalar.Value.Length > 0 && KeyFileReader.IsNull(scalar) ? null : scalar.Value;
        if (scalar is not { Style: ScalarStyle.Plain, Value: "true" or "false" })
            return KeyFileReader.IsNull(scalar) ? null : scalar.Value;
        _truths.Add(scalar.Start.Line);
        return scalar.Value == "true" ? bool.TrueString : bool.FalseString;
    }

    private void Add(string path, string? value, long line)
    {
        if (_lines.Count == limits.KeysMax)
            throw limits.TooManyKeys();
        if (!_lines.TryAdd(path, line))
            throw new KeyFileException(line, $"The setting {KeyFileException.Quote(path)} is also in line {_lines[path]}; .NET ignores upper and lower case, and begins a section at a colon. Remove one of the two.");
        if (value is not null)
        {
            _settings.Add(new(path, value, line));
            return;
        }

        _nulls.Add(line);

        // In YAML, a list whose last item is removed becomes a null.
        if (_openArrays == 0)
            _arrays.Add(Below(path));
    }
}
