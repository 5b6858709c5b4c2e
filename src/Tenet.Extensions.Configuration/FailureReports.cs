using Tenet.Client;

namespace Tenet.Extensions.Configuration;

/// <summary>Tells the application about failures. Without a callback they go to standard error, because settings are read before a logger exists.</summary>
internal sealed class FailureReports(string prefix, TenetConfigurationOptions options)
{
    public static string TextOf(Exception failure) => (failure as AccessDeniedException)?.FullMessage ?? failure.Message;

    /// <param name="effect">What the failure means, as the rest of a sentence that begins with "the settings".</param>
    /// <param name="failure">The cause.</param>
    public void Report(string effect, Exception failure)
    {
        string line = $"Tenet: the settings below '{prefix}' {effect}: {TextOf(failure)}";
        if (options.Failed is not { } failed)
        {
            Console.Error.WriteLine(line);
            return;
        }

        try
        {
            failed(failure);
        }
        catch (Exception thrown)
        {
            Console.Error.WriteLine($"{line}; the Failed callback threw {thrown}");
        }
    }
}
