using System.Runtime.CompilerServices;

namespace Tenet.App;

/// <summary>
/// The socket at which dotnet-trace and dotnet-counters attach (docs/adr/0004-no-pprof.md). The runtime of the native program creates it before
/// any flag is read, and it gives the environment and the command line to processes of the same user. So the program removes it unless
/// --enable-pprof asks for it.
/// </summary>
internal static class DiagnosticSocket
{
    private const string Stat = "/proc/self/stat";

    /// <summary>The place of the start time in /proc/self/stat, counted from the field after the program's name.</summary>
    private const int StartTimeField = 19;

    /// <summary>Removes the socket's file, so that nobody can connect. Programs that run on an installed .NET keep theirs, as all others there do.</summary>
    public static void Remove()
    {
        if (RuntimeFeature.IsDynamicCodeSupported || !OperatingSystem.IsLinux())
            return;
        try
        {
            // The runtime puts the start time into the name, because containers that share a directory can have the same process ID.
            string stat = File.Exists(Stat) ? File.ReadAllText(Stat) : "";
            string startTime = stat.Length > 0 ? stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[StartTimeField] : "0";
            File.Delete(Path.Combine(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-{startTime}-socket"));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The directory is missing or read-only, so the runtime has not created a socket.
        }
    }
}
