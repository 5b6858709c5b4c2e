using Tenet.Foundation.Text;
using Tenet.Server;

namespace Tenet.Hosting.Settings;

/// <summary>The flag <c>--memory-limit</c>.</summary>
internal static class MemoryLimit
{
    /// <summary>Reads a size as Kubernetes writes it: M is 10⁶, Mi is 2²⁰. 0 means that there is no limit of its own.</summary>
    /// <exception cref="FlagsRefusedException">It is no size, or too small.</exception>
    public static long Parse(string text)
    {
        text = text.Trim();
        if (text is "" or "0")
            return 0;
        long bytes = ByteSizes.Parse(text) ?? throw new FlagsRefusedException($"--memory-limit \"{ShownSettings.Refused(text)}\" is no size: give bytes, or a number with a unit, such as 512MiB or 2G");
        return bytes >= MemoryPlan.LimitMin ? bytes : throw new FlagsRefusedException($"--memory-limit \"{text}\" is too small: a member needs at least 64MiB");
    }
}
