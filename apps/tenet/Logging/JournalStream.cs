using System.Net.Sockets;
using System.Text;

namespace Tenet.App.Logging;

/// <summary>
/// Writes log lines to systemd's journal, one datagram each. Lines go to standard error if there is no journal or it refuses them.
/// </summary>
internal sealed class JournalStream : Stream
{
    private const string SocketPath = "/run/systemd/journal/socket";
    private const string CommandLine = "/proc/self/cmdline";
    private const string CallerField = "\"caller\":\"";
    private readonly Stream _fallback = StandardStreams.OpenError();
    private readonly Socket? _socket;

    /// <summary>The name with which the program was started, for <c>journalctl -t</c>.</summary>
    private readonly string _identifier = "";

    public JournalStream(string path = SocketPath)
    {
        if (!File.Exists(path))
            return;
        _socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        try
        {
            _socket.Connect(new UnixDomainSocketEndPoint(path));
            _identifier = Path.GetFileName(File.Exists(CommandLine) ? File.ReadAllText(CommandLine).Split('\0')[0] : Environment.GetCommandLineArgs()[0]);
        }
        catch (SocketException)
        {
            // The socket does not belong to a journal.
            _socket.Dispose();
            _socket = null;
        }
    }

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override void Write(ReadOnlySpan<byte> line)
    {
        try
        {
            if (_socket is not null)
            {
                string text = Encoding.UTF8.GetString(line).TrimEnd('\n');
                _socket.Send(Encoding.UTF8.GetBytes(
                    $"PRIORITY={Priority(text)}\nSYSLOG_IDENTIFIER={_identifier}\nPACKAGE={Package(text)}\nMESSAGE={text.Replace('\n', ' ')}\n"));
                return;
            }
        }
        catch (SocketException)
        {
            // The line is too long for a datagram, or the journal has ended: it is written to standard error.
        }

        _fallback.Write(line);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() => _fallback.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _socket?.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>Gets the part of the program from the line's caller, before the slash; a dot if there is none, as in etcd.</summary>
    private static string Package(string line)
    {
        int caller = line.IndexOf(CallerField, StringComparison.Ordinal);
        int slash = caller < 0 ? -1 : line.IndexOf('/', caller);
        return slash < 0 ? "." : line[(caller + CallerField.Length)..slash];
    }

    /// <summary>Gets the syslog priority for the line's level, which is first in the JSON format and second in the other.</summary>
    private static int Priority(string line)
    {
        string start = line[..Math.Min(line.Length, 60)];
        return start.Contains("debug", StringComparison.Ordinal) ? 7
            : start.Contains("warn", StringComparison.Ordinal) ? 4
            : start.Contains("error", StringComparison.Ordinal) ? 3
            : start.Contains("panic", StringComparison.Ordinal) || start.Contains("fatal", StringComparison.Ordinal) ? 2
            : 6;
    }
}
