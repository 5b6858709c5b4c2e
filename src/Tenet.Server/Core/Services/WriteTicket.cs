using System.Globalization;

namespace Tenet.Server.Services;

/// <summary>A position in the log that a client has learned before its first attempt at a write (docs/spec/writes.md).</summary>
/// <param name="Index">An applied index.</param>
/// <param name="Marker">The hash of a <see cref="TermMarker"/>. A cluster that was restored or founded again has the same indexes, but not this.</param>
internal readonly record struct WriteTicket(ulong Index, ulong Marker)
{
    /// <returns>Null if the text is no ticket.</returns>
    public static WriteTicket? Parse(ReadOnlySpan<char> text)
    {
        int dot = text.IndexOf('.');
        return dot > 0 && TryParse(text[..dot], out ulong index) && TryParse(text[(dot + 1)..], out ulong marker) ? new(index, marker) : null;
    }

    public bool BelongsTo(History history)
    {
        for (int i = history.Markers.Count - 1; i >= 0; i--)
        {
            if (history.Markers[i].Hash == Marker)
                return true;
        }

        return false;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Index:x}.{Marker:x}");

    private static bool TryParse(ReadOnlySpan<char> digits, out ulong number) => ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number);
}
