using Tenet.Foundation.Processes;

namespace Tenet.Foundation.Guests;

/// <summary>Standard output or standard error, written with the system's own call.</summary>
/// <remarks>
/// The runtime's streams share one lock, so one that is not read would block the other. They also hide that the reader has gone, and write control
/// characters to a terminal first. A file stream would keep its own position, and overwrite the lines of others.
/// </remarks>
internal sealed class StandardStream : SequentialStream
{
    /// <summary>A write of this size to a pipe is not mixed with those of others (PIPE_BUF).</summary>
    public const int AtomicBytes = 4096;

    private readonly int _descriptor;

    private StandardStream(int descriptor) => _descriptor = descriptor;

    public override bool CanWrite => true;

    /// <returns>Null if it was closed when the program started.</returns>
    public static Stream? OpenOutput() => Open(1, Console.OpenStandardOutput);

    /// <inheritdoc cref="OpenOutput"/>
    public static Stream? OpenError() => Open(2, Console.OpenStandardError);

    public override void Write(ReadOnlySpan<byte> buffer) => PosixProcess.Write(_descriptor, buffer);

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    private static Stream? Open(int descriptor, Func<Stream> ofRuntime)
    {
        if (OperatingSystem.IsWindows())
            return ofRuntime();
        return PosixProcess.IsInherited(descriptor) ? new StandardStream(descriptor) : null;
    }
}
