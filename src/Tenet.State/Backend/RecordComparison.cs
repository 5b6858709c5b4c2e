using Tenet.Foundation;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>Compares the records that a cursor passes with the table. A wrong, missing or extra one gives <see cref="CorruptionException"/>.</summary>
internal sealed class RecordComparison(IEnumerator<RecordRow> expected, string path)
{
    public static void RequireEqual(RecordRow? expected, RecordRow? found, string path)
    {
        if (expected != found)
            throw new CorruptionException(path, 0, expected?.ToString() ?? "no more records", found?.ToString() ?? "none");
    }

    public void RequireNext(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (!Revision.TryRead(key, out Revision revision, out bool tombstone))
            throw new CorruptionException(path, 0, "a revision as key in bucket key", Convert.ToHexString(key[..Math.Min(key.Length, 32)]));
        RequireEqual(Next(), RecordRow.Of(new StoredRevision(revision, tombstone), value), path);
    }

    public void RequireEnd() => RequireEqual(Next(), found: null, path);

    private RecordRow? Next() => expected.MoveNext() ? expected.Current : null;
}
