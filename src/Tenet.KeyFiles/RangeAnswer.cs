using System.Text;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Tenet.KeyFiles;

/// <summary>Reads the output of <c>get -w json</c>, or the same answer from the JSON gateway.</summary>
internal sealed class RangeAnswer(IParser events, KeyFileLimits limits)
{
    private const string NoAnswer = "The file begins like the output of \"get -w json\", but that has nothing like this.";

    private readonly EntryList _entries = new(limits);
    private int _leased;
    private bool _isPartial;

    /// <summary>True if the events are those of such an answer. Its fields may have been sorted. It consumes the first events.</summary>
    public static bool Begins(IParser events)
    {
        if (!events.MoveNext() || !events.TryConsume<MappingStart>(out _))
            return false;
        while (events.TryConsume<Scalar>(out Scalar? name))
        {
            if (name.Value == "kvs")
                return events.Current is SequenceStart;
            if (name.Value == "header")
                return events.TryConsume<MappingStart>(out _) && events.Current is Scalar { Value: "cluster_id" or "member_id" or "revision" or "raft_term" };
            if (name.Value is not ("count" or "more") || !events.TryConsume<Scalar>(out _))
                return false;
        }

        return false;
    }

    /// <summary>Reads the fields of the answer, whose start has been consumed.</summary>
    /// <exception cref="KeyFileException">It is no such answer, or has no values.</exception>
    public KeyFile Read()
    {
        while (!events.TryConsume<MappingEnd>(out _))
            ReadField(Take<Scalar>());
        if (_entries.All.Count > 0 && _entries.All.TrueForAll(static entry => entry.Value.Length == 0))
            throw new KeyFileException(_entries.All[0].Line, "No key has a value, as in the output of \"get --keys-only\". Get the keys without that flag, or use \"tenetctl export\".");
        List<string> notes = [];
        if (_isPartial)
            notes.Add("The file has only the first keys of its range: \"get\" was called with a limit.");
        if (_leased > 0)
            notes.Add($"Keys in the file had leases ({_leased:N0}). They are imported without, and do not expire.");
        return new KeyFile(_entries.All, notes);
    }

    private static byte[] BytesOf(Scalar field) =>
        Base64Marks.Decode(Encoding.UTF8.GetBytes(field.Value)) ?? throw new KeyFileException(field.Start.Line, "In the output of \"get -w json\", keys and values are base64. This one is not.");

    private void ReadField(Scalar name)
    {
        switch (name.Value)
        {
            case "header":
                Take<MappingStart>();
                while (!events.TryConsume<MappingEnd>(out _))
                    Take<Scalar>();
                break;
            case "kvs":
                Take<SequenceStart>();
                while (!events.TryConsume<SequenceEnd>(out _))
                    ReadPair(Take<MappingStart>().Start.Line);
                break;
            case "more":
                _isPartial = Take<Scalar>().Value == "true";
                break;
            case "count":
                Take<Scalar>();
                break;
            default:
                throw new KeyFileException(name.Start.Line, NoAnswer);
        }
    }

    private void ReadPair(long line)
    {
        (byte[]? key, byte[]? value, bool hasRevision) = (null, null, false);
        while (!events.TryConsume<MappingEnd>(out _))
        {
            (Scalar name, Scalar field) = (Take<Scalar>(), Take<Scalar>());
            switch (name.Value)
            {
                case "key" when key is null:
                    key = BytesOf(field);
                    break;
                case "value" when value is null && !KeyFileReader.IsNull(field):
                    value = BytesOf(field);
                    break;
                case "lease":
                    _leased += field.Value == "0" ? 0 : 1;
                    break;
                case "create_revision" or "mod_revision" or "version":
                    hasRevision = true;
                    break;
                default:
                    throw new KeyFileException(name.Start.Line, NoAnswer);
            }
        }

        // A list that somebody wrote by hand has no revisions, and its texts might be valid base64 by chance.
        if (!hasRevision)
            throw new KeyFileException(line, "This entry has no revision, so it is not from \"get -w json\". Write the file as one mapping of keys to values.");
        _entries.Add(key ?? [], value ?? [], line);
    }

    private T Take<T>()
        where T : ParsingEvent
        => events.TryConsume<T>(out T? taken) ? taken : throw new KeyFileException(events.Current?.Start.Line ?? 1, NoAnswer);
}
