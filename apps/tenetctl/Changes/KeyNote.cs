using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Ctl.Usage;

namespace Tenet.Ctl.Changes;

/// <summary>Something to say about a group of keys. It counts all of them and keeps the first.</summary>
/// <param name="name">Its name in JSON.</param>
/// <param name="text">Its heading, without a full stop.</param>
internal sealed class KeyNote(string name, string text)
{
    /// <summary>More than a transaction has, so that the keys of one are always named.</summary>
    public const int KeysMax = 1000;

    private readonly List<ByteString> _keys = [];

    public long Count { get; private set; }

    public void Add(ByteString key)
    {
        Count++;
        if (_keys.Count < KeysMax)
            _keys.Add(key);
    }

    /// <summary>Writes the heading and the first keys, or nothing if there are none.</summary>
    public void Write(OutputWriter output, long shownMax)
    {
        if (Count == 0)
            return;
        output.Line($"{text} ({Count:N0}):");
        int shown = (int)Math.Min(shownMax, _keys.Count);
        foreach (ByteString key in _keys.Take(shown))
            output.Line($"  {PrintedText.Name(key.Span)}");
        if (Count > shown)
            output.Line($"  and {Count - shown:N0} more");
    }

    /// <summary>Writes a field, or nothing if there are no keys.</summary>
    public void Write(GoJsonWriter json)
    {
        if (Count == 0)
            return;
        json.Name(name).BeginObject().Name("text").Text(text).Name("count").Number(Count).Name("keys").BeginArray();
        foreach (ByteString key in _keys)
            json.Bytes(key.Span);
        json.EndArray().EndObject();
    }
}
