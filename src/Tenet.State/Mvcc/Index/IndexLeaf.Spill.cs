namespace Tenet.State.Mvcc.Index;

/// <content>
/// A spilled leaf has its keys, versions and histories in a <see cref="SpillChunk"/>. Only <see cref="Next"/> and <see cref="HasChanges"/> work
/// without <see cref="ForReading"/> or <see cref="ForWriting"/>.
/// </content>
internal sealed partial class IndexLeaf
{
    /// <summary>A larger leaf stays in memory, because each lookup would read all of it.</summary>
    private const long SpilledBytesMax = 1 << 20;

    private SpilledLeaf? _spilled;

    /// <summary>Gets this leaf, or a copy if it is spilled. It changes nothing.</summary>
    /// <exception cref="IOException">The spill file cannot be read.</exception>
    public IndexLeaf ForReading() => _spilled is null ? this : ((IndexLeaf)MemberwiseClone()).ForWriting();

    /// <summary>Gets this leaf, after taking it back into memory if it is spilled.</summary>
    /// <exception cref="IOException">The spill file cannot be read.</exception>
    public IndexLeaf ForWriting()
    {
        if (_spilled is not null)
            Load(new SpillReader(_spilled.Read()));
        return this;
    }

    public bool IsSpilledTo(SpillChunk chunk) => _spilled?.Chunk == chunk;

    /// <summary>Gives its content to a chunk. Arrays keep their free space, so the leaf comes back with the same size.</summary>
    public void Spill(SpillChunk chunk, SpillWriter writer)
    {
        if (_spilled is not null || Bytes + _histories.Take(_withHistory.Count).Sum(static history => history.Bytes) > SpilledBytesMax)
            return;
        int start = writer.Written.Length;
        _keys.WriteTo(writer);
        _versions.WriteTo(writer);
        writer.Write(_histories.Length);
        foreach (KeyHistory history in _histories.AsSpan(0, _withHistory.Count))
            history.WriteTo(writer);
        _spilled = chunk.Add(this, writer.Written, start);
        (_keys, _versions, _histories) = (default, default, []);
    }

    private void Load(SpillReader reader)
    {
        _keys = LeafKeys.ReadFrom(ref reader);
        _versions = LeafVersions.ReadFrom(ref reader);
        int capacity = reader.Read<int>();
        _histories = capacity == 0 ? [] : new KeyHistory[capacity];
        for (int i = 0; i < _withHistory.Count; i++)
            _histories[i] = KeyHistory.ReadFrom(ref reader);
        _spilled = null;
    }
}
