using Google.Protobuf;

namespace Tenet.Server.Telemetry;

/// <summary>Names of callers and prefixes in labels and messages.</summary>
internal static class NameText
{
    /// <summary>Strangers choose the names, so every byte that is not printable ASCII is escaped. <c>tenetctl disconnect</c> reads this form too.</summary>
    public static string Of(ByteString name) =>
        string.Concat(name.Select(static one => one is >= (byte)' ' and <= (byte)'~' and not (byte)'\\' ? ((char)one).ToString() : $"\\x{one:x2}"));
}
