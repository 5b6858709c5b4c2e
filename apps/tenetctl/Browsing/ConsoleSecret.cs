using System.Security.Cryptography;
using System.Text;
using Tenet.CommandLine;
using Tenet.Foundation.Randomness;

namespace Tenet.Ctl.Browsing;

/// <summary>
/// The first segment of every path of <c>tenetctl console</c>. Everybody on this machine can reach the port, and the command's connections have its
/// certificate, so nothing is answered without it.
/// </summary>
internal sealed class ConsoleSecret
{
    private const int RandomBytes = 16;
    private const int CharsMin = 16;

    private ConsoleSecret(string text) => Root = $"/{text}/";

    /// <summary>The path of the page, with a slash at both ends.</summary>
    public string Root { get; }

    /// <param name="file">The file with the secret; empty for a random one.</param>
    /// <exception cref="CommandException">The file cannot be read, or has no usable secret.</exception>
    public static ConsoleSecret Of(string file)
    {
        if (file.Length == 0)
            return new ConsoleSecret(Convert.ToHexStringLower(SecureRandom.Bytes(RandomBytes)));
        string text;
        try
        {
            text = File.ReadAllText(file).Trim();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.BadArguments, $"--secret-file cannot be read: {problem.Message}", problem);
        }

        if (text.Length < CharsMin || !text.All(static one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_'))
            throw new CommandException(ExitCode.BadArguments, $"{file} must have at least {CharsMin} letters, digits, - or _, and nothing else. Make one with: openssl rand -hex 16");
        return new ConsoleSecret(text);
    }

    /// <summary>Gets a path from the page's root on; null if it lacks the secret. The time taken does not tell how much of a guess was right.</summary>
    public string? Strip(string path)
    {
        if (path.Length < Root.Length)
            return null;
        bool matches = CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(path[..Root.Length]), Encoding.UTF8.GetBytes(Root));
        return matches ? path[(Root.Length - 1)..] : null;
    }
}
