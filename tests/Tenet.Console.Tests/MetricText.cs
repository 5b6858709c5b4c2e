using System.Buffers;
using System.Text;
using Tenet.Foundation.Metrics;

namespace Tenet.WebConsole.Tests;

internal static class MetricText
{
    /// <summary>The page <c>/metrics</c>.</summary>
    public static string Text(this MetricRegistry metrics)
    {
        ArrayBufferWriter<byte> page = new();
        metrics.WriteText(page);
        return Encoding.UTF8.GetString(page.WrittenSpan);
    }
}
