using Google.Protobuf;
using Tenet.Client.Past.Changes;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Client.Past.Reading;

/// <summary>The selected changes of one revision. It counts all of them, and keeps the first.</summary>
internal sealed class ListedRevision(Stamp stamp)
{
    private readonly long[] _counts = new long[Enum.GetValues<ChangeKind>().Length];
    private readonly List<(ChangeKind Kind, ByteString Key)> _keys = [];

    public Stamp Stamp { get; set; } = stamp;

    public IReadOnlyList<(ChangeKind Kind, ByteString Key)> Keys => _keys;

    public long Count => _counts.Sum();

    public long CountOf(ChangeKind kind) => _counts[(int)kind];

    public void Add(Event change, long keysMax)
    {
        ChangeKind kind = change switch
        {
            { Type: Event.Types.EventType.Delete } => ChangeKind.Delete,
            { Kv.Version: 1 } => ChangeKind.Create,
            _ => ChangeKind.Change,
        };
        _counts[(int)kind]++;
        if (_keys.Count < keysMax)
            _keys.Add((kind, change.Kv.Key));
    }
}
