using Tenet.Foundation.Logging;

namespace Tenet.Foundation.Text;

/// <summary>A duration as Tenet takes it: in Go's format, and also with days of 24 hours, such as <c>90d</c> or <c>1d12h</c>.</summary>
internal static class DurationText
{
    /// <summary>Parses a duration. The error is Go's text.</summary>
    public static bool TryParse(string text, out TimeSpan value, out string error) => GoDurationReader.TryParse(text, takesDays: true, out value, out error);

    /// <summary>Spells a duration with days as etcd and older versions of Tenet read it. Any other text stays as it is.</summary>
    public static string WithoutDays(string text) => text.Contains('d', StringComparison.Ordinal) && TryParse(text, out TimeSpan value, out _) ? GoDuration.Format(value) : text;
}
