using Google.Protobuf;

namespace Tenet.Client.Past.Plans;

/// <summary>Something to say about a group of keys. It counts all of them and keeps the first.</summary>
/// <param name="name">Its name in JSON.</param>
/// <param name="text">Its heading, without a full stop.</param>
/// <param name="keysMax">How many it keeps.</param>
internal sealed class KeyNote(string name, string text, int keysMax = KeyNote.KeysMax)
{
    public const int KeysMax = 1000;

    private readonly List<ByteString> _keys = [];

    public string Name => name;

    public string Text => text;

    public IReadOnlyList<ByteString> Keys => _keys;

    public long Count { get; private set; }

    public void Add(ByteString key)
    {
        Count++;
        if (_keys.Count < keysMax)
            _keys.Add(key);
    }
}
