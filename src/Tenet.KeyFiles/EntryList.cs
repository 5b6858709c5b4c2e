namespace Tenet.KeyFiles;

/// <summary>Collects the entries of a file, and refuses an empty key, a key twice, and more than the limits allow.</summary>
internal sealed class EntryList(KeyFileLimits limits)
{
    private readonly Dictionary<byte[], int> _places = new(EqualityComparer<byte[]>.Create(static (one, other) => one.AsSpan().SequenceEqual(other), HashOf));
    private long _bytes;

    public List<KeyFileEntry> All { get; } = [];

    /// <returns>Null if no entry has the key.</returns>
    public byte[]? ValueOf(byte[] key) => _places.TryGetValue(key, out int place) ? All[place].Value : null;

    /// <exception cref="KeyFileException">The entry is refused.</exception>
    public void Add(byte[] key, byte[] value, long line)
    {
        if (key.Length == 0)
            throw new KeyFileException(line, "The key is empty.");
        if (All.Count == limits.KeysMax)
            throw limits.TooManyKeys();
        _bytes += key.Length + value.Length;
        if (_bytes > limits.BytesMax)
            throw limits.ExpandsTooFar(line);
        if (!_places.TryAdd(key, All.Count))
            throw new KeyFileException(line, $"The key {KeyFileException.Quote(key)} is also in line {All[_places[key]].Line}. Remove one of the two.");
        All.Add(new KeyFileEntry(key, value, (int)line));
    }

    private static int HashOf(byte[] key)
    {
        HashCode hash = new();
        hash.AddBytes(key);
        return hash.ToHashCode();
    }
}
