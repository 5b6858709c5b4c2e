using System.Runtime.InteropServices;

namespace Tenet.Foundation.Certificates;

/// <summary>
/// Says whether .NET's cryptography can be used. On Linux it loads OpenSSL at the first use, and aborts the process if there is none.
/// So every feature that needs it asks here first.
/// </summary>
internal static class OpenSsl
{
    /// <summary>The libraries that the runtime looks for, in its order.</summary>
    private static readonly string[] Names =
    [
        .. Environment.GetEnvironmentVariable("DOTNET_OPENSSL_VERSION_OVERRIDE") is { Length: > 0 } version ? [$"libssl.so.{version}"] : Array.Empty<string>(),
#if NET11_0_OR_GREATER
        "libssl.so.3", "libssl.so.1.1", "libssl.so.4",
#else
        "libssl.so.3", "libssl.so.1.1", "libssl.so.1.0.2", "libssl.so.1.0.0", "libssl.so.10",
#endif
    ];

    private static readonly Lazy<bool> Missing = new(static () => OperatingSystem.IsLinux() && !TryPrepare());

    /// <summary>True on Linux without OpenSSL. Asking loads the library if it is there.</summary>
    public static bool IsMissing => Missing.Value;

    /// <summary>Gets the message for a feature that cannot work; null if it can.</summary>
    public static string? Problem(string feature) =>
        IsMissing ? $"{feature} needs OpenSSL, and libssl.so.3 or libssl.so.1.1 was not found: install it (Debian and Ubuntu: libssl3, RHEL: openssl-libs)" : null;

    /// <exception cref="IOException">OpenSSL is missing.</exception>
    public static void Require(string feature)
    {
        if (Problem(feature) is { } problem)
            throw new IOException(problem);
    }

    private static bool TryPrepare()
    {
        if (!Array.Exists(Names, static name => NativeLibrary.TryLoad(name, out _)))
            return false;
        RuntimeStores.AllowNoHome();
        return true;
    }
}
