using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Processes;

namespace Tenet.Foundation.Certificates;

/// <summary>
/// On Linux, the runtime opens the certificate stores of the user and of the system for every handshake, whatever its options say. It takes
/// their paths from the environment once. So the environment is changed only until it has done that, and child processes see no difference.
/// </summary>
internal static class RuntimeStores
{
    /// <summary>It is neither a directory nor a regular file, and nobody can create anything below it.</summary>
    private const string Nowhere = "/dev/null";

    /// <summary>Gives empty stores to a user without a home directory. The runtime would fail each handshake.</summary>
    public static void AllowNoHome()
    {
        string? home = Environment.GetEnvironmentVariable("HOME");
        if (!string.IsNullOrEmpty(home) || TryOpenUserStore())
            return;
        Environment.SetEnvironmentVariable("HOME", Nowhere);
        TryOpenUserStore();
        Environment.SetEnvironmentVariable("HOME", home);
    }

    /// <summary>
    /// Makes the system's store empty for the rest of the process, which saves most of the CPU time of a short command. Only for a program
    /// that verifies all servers with a CA file, and before it has started other threads.
    /// </summary>
    public static void SkipSystemCas()
    {
        if (!OperatingSystem.IsLinux())
            return;
        (string Name, string? Value)[] variables = [Variable("SSL_CERT_FILE"), Variable("SSL_CERT_DIR")];
        foreach ((string name, _) in variables)
            PosixProcess.SetNativeVariable(name, Nowhere);
        using (X509Store store = new(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly))
            _ = store.Certificates;
        foreach ((string name, string? value) in variables)
            PosixProcess.SetNativeVariable(name, value);
    }

    private static (string Name, string? Value) Variable(string name) => (name, Environment.GetEnvironmentVariable(name));

    private static bool TryOpenUserStore()
    {
        try
        {
            using X509Store store = new(StoreName.My, StoreLocation.CurrentUser, OpenFlags.ReadOnly);
            return true;
        }
        catch (Exception failure) when (failure is InvalidOperationException or CryptographicException or IOException)
        {
            // The user has no entry in /etc/passwd, or there is no such file.
            return false;
        }
    }
}
