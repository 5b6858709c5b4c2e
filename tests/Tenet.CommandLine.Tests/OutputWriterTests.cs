using System.Text;

namespace Tenet.CommandLine.Tests;

public sealed class OutputWriterTests
{
    /// <summary><c>endpoint health</c> asks all endpoints at once, and each has a log of its own for its warnings.</summary>
    [Fact]
    public void Threads_that_write_side_by_side_lose_and_mix_no_lines()
    {
        const int Rounds = 200;
        using YieldingStream stream = new();
        OutputWriter output = new(stream);
        Action[] writers =
        [
            () => new WarningLog(output).WriteAttempt("warn", "failed", 1, "why"),
            () => new WarningLog(output).Write("warn", "failed"),
            () => output.Line("text"),
            () => output.Line("bytes"u8),
        ];
        using Barrier round = new(writers.Length);
        Exception?[] failures = new Exception?[writers.Length];
        Thread[] threads = [.. writers.Select((write, index) => new Thread(() =>
        {
            for (int i = 0; i < Rounds; i++)
            {
                round.SignalAndWait();
                failures[index] ??= Record.Exception(write);
            }
        }))];
        Array.ForEach(threads, static thread => thread.Start());
        Array.ForEach(threads, static thread => thread.Join());
        output.Flush();

        Assert.All(failures, Assert.Null);
        string[] lines = Encoding.UTF8.GetString(stream.ToArray()).Split('\n')[..^1];
        Assert.Equal(Rounds * writers.Length, lines.Length);
        Assert.All(lines, static line => Assert.Matches("""^(text|bytes|\{"level":"warn","ts":"[^"]+","msg":"failed"(,"attempt":1,"error":"why")?\})$""", line));
    }

    /// <summary>Lets other threads run during a write, as a pipe does.</summary>
    private sealed class YieldingStream : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count)
        {
            base.Write(buffer, offset, count);
            Thread.Yield();
        }
    }
}
