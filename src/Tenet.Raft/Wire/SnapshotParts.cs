namespace Tenet.Raft.Wire;

/// <summary>A snapshot being read: the same embedded message may come in several pieces.</summary>
internal sealed class SnapshotParts
{
    private ReadOnlyMemory<byte> _data;
    private ConfStateParts? _confState;
    private ulong _index;
    private ulong _term;

    public void Add(ReadOnlyMemory<byte> bytes)
    {
        WireReader reader = new(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1:
                    _data = reader.Bytes() ?? _data;
                    break;
                case 2:
                    if (reader.Bytes() is { } metadata)
                        AddMetadata(metadata);
                    break;
            }
        }
    }

    public Snapshot ToSnapshot() => new(_index, _term, _confState?.ToConfState() ?? ConfState.Empty, _data);

    private void AddMetadata(ReadOnlyMemory<byte> bytes)
    {
        WireReader reader = new(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1:
                    if (reader.Bytes() is { } state)
                        (_confState ??= new ConfStateParts()).Add(state);
                    break;
                case 2:
                    _index = reader.Number() ?? _index;
                    break;
                case 3:
                    _term = reader.Number() ?? _term;
                    break;
            }
        }
    }
}

/// <summary>A membership being read: the same embedded message may come in several pieces.</summary>
internal sealed class ConfStateParts
{
    private readonly List<ulong> _voters = [];
    private readonly List<ulong> _learners = [];
    private readonly List<ulong> _votersOutgoing = [];
    private readonly List<ulong> _learnersNext = [];
    private ulong? _autoLeave;

    public void Add(ReadOnlyMemory<byte> bytes)
    {
        WireReader reader = new(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1:
                    reader.Numbers(_voters);
                    break;
                case 2:
                    reader.Numbers(_learners);
                    break;
                case 3:
                    reader.Numbers(_votersOutgoing);
                    break;
                case 4:
                    reader.Numbers(_learnersNext);
                    break;
                case 5:
                    _autoLeave = reader.Number() ?? _autoLeave;
                    break;
            }
        }
    }

    public ConfState ToConfState() =>
        new(_voters, _learners, _votersOutgoing, _learnersNext, _autoLeave is > 0) { HasAutoLeave = _autoLeave is not null };
}
