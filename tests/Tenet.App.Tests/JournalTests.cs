using System.Net.Sockets;
using System.Text;
using Tenet.App.Logging;

namespace Tenet.App.Tests;

/// <summary>What systemd's journal is told about a line.</summary>
public sealed class JournalTests
{
    [LinuxFact]
    public void A_journal_entry_has_priority_identifier_and_package()
    {
        string path = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}.sock");
        using Socket journal = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        journal.Bind(new UnixDomainSocketEndPoint(path));
        try
        {
            using JournalStream log = new(path);
            string called = Path.GetFileName(File.ReadAllText("/proc/self/cmdline").Split('\0')[0]);
            const string Line = """{"level":"warn","ts":"2026-12-21T03:26:09Z","caller":"server/MemberEngine.Say","msg":"a/b"}""";

            log.Write(Encoding.UTF8.GetBytes(Line + "\n"));
            Assert.Equal($"PRIORITY=4\nSYSLOG_IDENTIFIER={called}\nPACKAGE=server\nMESSAGE={Line}\n", Received(journal));

            log.Write("a line of another form"u8);
            Assert.Equal($"PRIORITY=6\nSYSLOG_IDENTIFIER={called}\nPACKAGE=.\nMESSAGE=a line of another form\n", Received(journal));
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static string Received(Socket journal)
    {
        byte[] datagram = new byte[4096];
        return Encoding.UTF8.GetString(datagram, 0, journal.Receive(datagram));
    }
}
