using System.Globalization;

namespace Tenet.Server.Services;

/// <summary>
/// A position in the log that a client has learned before its first attempt at a write (docs/spec/writes.md). A cluster that was restored or founded again
/// has the same indexes, but no <see cref="TermMarker"/> in common. A member that got a snapshot may lack the newest, so a ticket names two more.
/// </summary>
/// <param name="Index">An applied index.</param>
/// <param name="Term">The term of the newest marker.</param>
/// <param name="Newest">Its hash.</param>
/// <param name="Previous">The hash of the one before it.</param>
/// <param name="Oldest">The hash of the first.</param>
internal readonly record struct WriteTicket(ulong Index, ulong Term, ulong Newest, ulong Previous, ulong Oldest)
{
    private const int PartCount = 5;

    /// <returns>Null for a history without markers.</returns>
    public static WriteTicket? At(ulong index, History history) => history.Markers is [.., var newest] markers
        ? new(index, newest.Id.Term, newest.Hash, markers[Math.Max(markers.Count - 2, 0)].Hash, markers[0].Hash)
        : null;

    /// <returns>Null if the text is no ticket.</returns>
    public static WriteTicket? Parse(ReadOnlySpan<char> text)
    {
        Span<ulong> parts = stackalloc ulong[PartCount];
        int count = 0;
        foreach (Range digits in text.Split('.'))
        {
            if (count == PartCount || !ulong.TryParse(text[digits], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out parts[count++]))
                return null;
        }

        return count == PartCount ? new(parts[0], parts[1], parts[2], parts[3], parts[4]) : null;
    }

    public bool BelongsTo(History history)
    {
        for (int i = history.Markers.Count - 1; i >= 0; i--)
        {
            TermMarker marker = history.Markers[i];
            if (marker.Id.Term == Term)
                return marker.Hash == Newest;
            if (marker.Hash == Previous || marker.Hash == Oldest)
                return true;
        }

        return false;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Index:x}.{Term:x}.{Newest:x}.{Previous:x}.{Oldest:x}");
}
