using System.Globalization;

namespace Tenet.Foundation.Text;

/// <summary>The ids of members and clusters as etcd prints them: lower-case hexadecimal without leading zeros.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HexId
{
    /// <summary>Formats an id.</summary>
    public static string Text(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>Parses an id. Returns false if the text is not hexadecimal or too long.</summary>
    public static bool TryParse(string? text, out ulong id) => ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out id);
}
