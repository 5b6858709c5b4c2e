using Google.Protobuf;
using Tenet.Client.Past.Changes;

namespace Tenet.Client.Past.Reading;

/// <summary>The selected changes of one revision.</summary>
/// <param name="Stamp">Its time and author.</param>
/// <param name="Counts">The number of changes of each kind.</param>
/// <param name="Keys">The first changes. They can be read for as long as their list exists.</param>
internal sealed record ListedRevision(Stamp Stamp, IReadOnlyList<long> Counts, IEnumerable<(ChangeKind Kind, ByteString Key)> Keys)
{
    public long Count => Counts.Sum();

    public long CountOf(ChangeKind kind) => Counts[(int)kind];
}
