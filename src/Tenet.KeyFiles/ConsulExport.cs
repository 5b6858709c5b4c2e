using System.Text;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Tenet.KeyFiles;

/// <summary>Reads the output of <c>consul kv export</c>.</summary>
internal sealed class ConsulExport(IParser events, KeyFileLimits limits)
{
    private const string HowRead = "The file is read as the output of \"consul kv export\". Its values are decoded from base64.";
    private const string NoExport = "The file must be one mapping of keys to values, or a list from \"consul kv export\", in which each entry has just key, flags and value.";

    private readonly EntryList _entries = new(limits);
    private readonly CountedNote _folders = new("Folders without a value get no key");
    private readonly CountedNote _flags = new("Keys with Consul's flags are imported without them");
    private (string? Partition, string? Namespace)? _scope;

    /// <exception cref="KeyFileException">It is another list.</exception>
    public KeyFile Read()
    {
        Take<SequenceStart>();
        while (!events.TryConsume<SequenceEnd>(out _))
            ReadEntry(Take<MappingStart>().Start.Line);
        return new KeyFile(_entries.All, [HowRead, .. _folders.IfAny, .. _flags.IfAny]);
    }

    private static byte[] BytesOf(Scalar value)
    {
        if (KeyFileReader.IsNull(value))
            return [];
        byte[]? bytes = value.Style == ScalarStyle.DoubleQuoted ? Base64Marks.Decode(Encoding.UTF8.GetBytes(value.Value)) : null;
        return bytes ?? throw new KeyFileException(value.Start.Line, "In the output of \"consul kv export\", values are base64. This one is not. Encode it, or export again.");
    }

    private void ReadEntry(long line)
    {
        Dictionary<string, Scalar> fields = ReadFields();
        // A list that somebody wrote by hand has no flags, and its texts might be valid base64 by chance.
        if (!fields.TryGetValue("flags", out Scalar? flags) || !fields.TryGetValue("value", out Scalar? value))
            throw new KeyFileException(line, NoExport);
        if (fields.GetValueOrDefault("key") is not { Style: ScalarStyle.DoubleQuoted } key)
            throw new KeyFileException(line, NoExport);
        RequireOneScope((fields.GetValueOrDefault("partition")?.Value, fields.GetValueOrDefault("namespace")?.Value), line);
        if (flags.Value != "0")
            _flags.Add(flags.Start.Line);
        byte[] bytes = BytesOf(value);
        if (bytes.Length == 0 && key.Value.EndsWith('/'))
            _folders.Add(key.Start.Line);
        else
            _entries.Add(Encoding.UTF8.GetBytes(key.Value), bytes, key.Start.Line);
    }

    private Dictionary<string, Scalar> ReadFields()
    {
        Dictionary<string, Scalar> fields = [];
        while (!events.TryConsume<MappingEnd>(out _))
        {
            Scalar name = Take<Scalar>();
            if (name.Value is not ("key" or "flags" or "value" or "namespace" or "partition") || !fields.TryAdd(name.Value, Take<Scalar>()))
                throw new KeyFileException(name.Start.Line, NoExport);
        }

        return fields;
    }

    private void RequireOneScope((string?, string?) scope, long line)
    {
        _scope ??= scope;
        if (_scope != scope)
            throw new KeyFileException(line, "This entry is from another namespace or partition than the first. Export each by itself, and import it with a prefix of its own.");
    }

    private T Take<T>()
        where T : ParsingEvent
        => events.TryConsume<T>(out T? taken) ? taken : throw new KeyFileException(events.Current?.Start.Line ?? 1, NoExport);
}
