using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Tenet.Foundation.Randomness;

/// <summary>Random numbers for secrets. On Linux they come from the kernel, because .NET would take them from OpenSSL.</summary>
internal static partial class SecureRandom
{
    private const int InterruptedError = 4;

    /// <exception cref="IOException">The kernel gives none.</exception>
    public static byte[] Bytes(int count)
    {
#pragma warning disable RS0030 // Other systems have their own cryptography.
        if (!OperatingSystem.IsLinux())
            return RandomNumberGenerator.GetBytes(count);
#pragma warning restore RS0030
        byte[] bytes = new byte[count];
        for (int filled = 0; filled < count;)
        {
            nint got = getrandom(ref bytes[filled], count - filled, 0);
            if (got >= 0)
                filled += (int)got;
            else if (Marshal.GetLastPInvokeError() != InterruptedError)
                throw new IOException($"getrandom: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        return bytes;
    }

    /// <summary>Gets a text in which each character of the alphabet, of 256 at most, is equally likely.</summary>
    public static string Text(string alphabet, int length) => Text(alphabet, length, Bytes);

    /// <summary>The same from another source of random bytes.</summary>
    public static string Text(string alphabet, int length, Func<int, byte[]> source)
    {
        // Bytes from here up would make the first characters more likely.
        int limit = 256 - 256 % alphabet.Length;
        List<char> text = new(length);
        while (text.Count < length)
            text.AddRange(source(length - text.Count).Where(value => value < limit).Select(value => alphabet[value % alphabet.Length]));
        return new string([.. text]);
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint getrandom(ref byte buffer, nint count, uint flags);
}
