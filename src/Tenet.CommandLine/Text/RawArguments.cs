namespace Tenet.CommandLine;

/// <summary>Gets the arguments of the process without loss.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RawArguments
{
    /// <summary>
    /// Gets the arguments. If one is not UTF-8, the runtime has replaced some of its bytes; then they are read again from the system
    /// (Linux), so that any bytes can be a key. Without <c>/proc</c> the process ends instead, because it would act on another key.
    /// </summary>
    public static IReadOnlyList<string> OfProcess(string[] arguments)
    {
        const string CommandLineFile = "/proc/self/cmdline";
        if (!arguments.Any(static argument => argument.Contains('\uFFFD', StringComparison.Ordinal)) || !OperatingSystem.IsLinux())
            return arguments;
        if (!File.Exists(CommandLineFile))
        {
            Console.Error.WriteLine("Error: an argument is not UTF-8 or has U+FFFD in it, and its bytes cannot be read without /proc: mount /proc, or give a value on standard input");
            Environment.Exit(ExitCode.BadArguments);
        }

        string[] all = RawText.Decode(File.ReadAllBytes(CommandLineFile)).Split('\0');
        // The file ends with a zero byte, so the last part is empty. The program and possibly the runtime's host come before our arguments.
        return all.Length > arguments.Length ? all[(all.Length - 1 - arguments.Length)..^1] : arguments;
    }
}
