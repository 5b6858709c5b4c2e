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
    private const string HowNamesAreEqual = ".NET ignores upper and lower case, and begins a section at a colon.";

    private readonly List<(Name Name, string? Value, long Line)> _values = [];
    private readonly List<Name> _replaced = [];
    private readonly CountedNote _nulls = new("Nulls get no key, and delete what the cluster has under their names");
    private readonly CountedNote _emptySections = new("Empty sections get no key");
    private readonly CountedNote _colons = new("A colon in a name begins a section, as in .NET, so the name a:b becomes the key a/b");
    private readonly CountedNote _truths = new("true and false become True and False, as in .NET");
    private long _bytes;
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
        ReadSection(Name.Root);
        EntryList entries = new(limits);
        foreach (Setting setting in Settings())
            entries.Add(Encoding.UTF8.GetBytes(setting.Name), Encoding.UTF8.GetBytes(setting.Value), setting.Line);
        string[] notes = [format == KeyFileFormat.Json ? HowRead : HowYamlIsRead, .. _colons.IfAny, .. _truths.IfAny, .. _nulls.IfAny, .. _emptySections.IfAny];
        return new KeyFile(entries.All, notes) { Replaced = [.. Outermost(_replaced.Select(name => name.Joined(Separator))).Select(Encoding.UTF8.GetBytes)] };
    }

    /// <summary>Reads a file that is the value of one key. It may also be a list or a scalar.</summary>
    /// <exception cref="KeyFileException">.NET would refuse the file.</exception>
    public IReadOnlyList<Setting> ReadAsValue()
    {
        _isValue = true;
        ReadValue(Name.Root, events.Current!.Start.Line);
        return [.. Settings()];
    }

    /// <summary>With colons, a file can name a part of an array beside it, or an array twice.</summary>
    private static IEnumerable<string> Outermost(IEnumerable<string> names)
    {
        string? last = null;
        foreach (string folder in names.Select(static name => name + '/').Order(StringComparer.Ordinal))
        {
            if (last is not null && folder.StartsWith(last, StringComparison.Ordinal))
                continue;
            last = folder;
            yield return folder[..^1];
        }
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

    private void ReadSection(Name section)
    {
        while (!events.TryConsume<MappingEnd>(out _))
        {
            Scalar name = events.Consume<Scalar>();
            ReadValue(section.Then(SegmentsOf(name)), name.Start.Line);
        }
    }

    private void ReadValue(Name name, long line)
    {
        ParsingEvent start = events.Consume<ParsingEvent>();
        if (start is Scalar scalar)
            ReadScalar(name, TextOf(scalar), line);
        else if (start is SequenceStart)
            ReadArray(name, line);
        else if (events.TryConsume<MappingEnd>(out _))
            ReadEmptySection(name, line);
        else
            ReadSection(name);
    }

    private void ReadScalar(Name name, string? value, long line)
    {
        Add(name, value, line);
        if (value is not null)
            return;
        _nulls.Add(line);
        if (_openArrays == 0)
            _replaced.Add(name);
    }

    private void ReadEmptySection(Name name, long line)
    {
        Add(name, null, line);
        _emptySections.Add(line);
    }

    private void ReadArray(Name name, long line)
    {
        if (_openArrays++ == 0)
            _replaced.Add(name);
        // .NET binds an empty text to an empty array.
        if (events.Current is SequenceEnd)
            Add(name, "", line);
        for (int index = 0; !events.TryConsume<SequenceEnd>(out _); index++)
            ReadValue(name.Then(index.ToString(CultureInfo.InvariantCulture)), events.Current!.Start.Line);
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

    private void Add(Name name, string? value, long line)
    {
        if (_values.Count == limits.KeysMax)
            throw limits.TooManyKeys();
        _bytes += name.Bytes + Encoding.UTF8.GetByteCount(value ?? "");
        if (_bytes > limits.BytesMax)
            throw limits.ExpandsTooFar(line);
        _values.Add((name, value, line));
    }

    /// <summary>Each key repeats the names of its sections, so a small file could ask for any amount of memory. Names are joined only once all are known to fit.</summary>
    private IEnumerable<Setting> Settings()
    {
        Dictionary<string, long> lines = new(StringComparer.OrdinalIgnoreCase);
        foreach ((Name name, string? value, long line) in _values)
        {
            string path = name.Joined(Separator);
            if (!lines.TryAdd(path, line))
                throw new KeyFileException(line, $"The setting {KeyFileException.Quote(path)} is also in line {lines[path]}; {HowNamesAreEqual} Remove one of the two.");
            if (value is not null)
                yield return new(path, value, line);
        }
    }

    /// <summary>A name below those of its sections.</summary>
    private sealed class Name(Name? section, string own)
    {
        public static Name Root { get; } = new(null, "");

        /// <summary>The size of the joined name.</summary>
        public long Bytes { get; } = (section is null ? 0 : section.Bytes + 1) + Encoding.UTF8.GetByteCount(own);

        public Name Then(string next) => new(Bytes == 0 ? null : this, next);

        public string Joined(char separator) => section is null ? own : $"{section.Joined(separator)}{separator}{own}";
    }
}
