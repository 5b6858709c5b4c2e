using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Tenet.App.Logging;
using Tenet.Foundation;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;

namespace Tenet.App.Tests;

public sealed class ProcessLogTests : IDisposable
{
    /// <summary>With <see cref="Flood"/>, more than a queue holds.</summary>
    private const int Many = 1_500;

    private readonly Reader _troubled = new();
    private readonly Reader _healthy = new();
    private readonly ProcessLog _log;

    public ProcessLogTests() => _log = new(LogLevel.Debug, [Output(_troubled), Output(_healthy)], TimeProvider.System);

    private SinkHealth Health => _log.Outputs.First();

    [Fact]
    public async Task An_output_that_hangs_costs_only_its_own_lines_and_is_told_how_many()
    {
        _troubled.Reads.Reset();
        await Flood();
        Assert.Equal(Enumerable.Range(0, Many).Select(static number => $"{number}"), _healthy.Lines.Select(Message));
        Assert.InRange(Health.Dropped, 1, Many - 1);

        _troubled.Reads.Set();
        await Eventually.TrueAsync("the rest is written", () => _troubled.Lines.Count == Many - Health.Dropped + 1);
        Assert.Equal(Health.Dropped, _troubled.Lines.Single(static line => Message(line).StartsWith("log lines were lost", StringComparison.Ordinal)).GetProperty("lines").GetInt64());
    }

    [Fact]
    public async Task Lines_that_wait_share_writes_which_a_pipe_keeps_whole()
    {
        _troubled.Reads.Reset();
        for (int number = 0; number < 200; number++)
            _log.Info($"{number}");
        _troubled.Reads.Set();
        await Eventually.TrueAsync("all are written", () => _troubled.Lines.Count == 200);
        Assert.InRange(_troubled.Writes.Count, 2, 20);
        Assert.InRange(_troubled.Writes.Max(), 1, StandardStream.AtomicBytes);
    }

    [Fact]
    public async Task An_output_that_fails_is_in_trouble_until_it_takes_a_line()
    {
        _troubled.Fails = true;
        _log.Info("lost");
        await Eventually.TrueAsync("the failure is known", () => Health.Trouble == "No space left on device");
        _troubled.Fails = false;
        _log.Info("kept");
        await Eventually.TrueAsync("the trouble has ended", () => Health.Trouble is null);
        Assert.Equal(("kept", 1), (Message(_troubled.Lines.First()), _troubled.Lines.Last().GetProperty("lines").GetInt32()));
    }

    [Fact]
    public async Task A_fatal_line_does_not_wait_behind_a_full_queue()
    {
        _troubled.Reads.Reset();
        await Flood();
        await Eventually.TrueAsync("the output hangs", () => Health.Hangs);
        _log.Fatal("the end");
        _troubled.Reads.Set();
        await Eventually.TrueAsync("it is written", () => _troubled.Lines.Any(static line => Message(line) == "the end"));
        Assert.InRange(_troubled.Lines.Count, 3, 20);
    }

    public void Dispose()
    {
        _troubled.Reads.Set();
        _log.Dispose();
        _troubled.Dispose();
        _healthy.Dispose();
    }

    private static LogOutput Output(Reader reader) => new("reader", Task.FromResult<Stream>(reader), LogFormat.Json, TimeProvider.System);

    private static string Message(JsonElement line) => line.GetProperty("msg").GetString()!;

    private async Task Flood()
    {
        for (int written = 0; written < Many;)
        {
            for (int end = written + Many / 3; written < end; written++)
                _log.Debug($"{written}", new LogField("text", new string('t', 2_000)));
            await Eventually.TrueAsync("the healthy output has them", () => _healthy.Lines.Count == written);
        }
    }

    private sealed class Reader : SequentialStream
    {
        public ManualResetEventSlim Reads { get; } = new(initialState: true);

        public bool Fails { get; set; }

        public ConcurrentQueue<JsonElement> Lines { get; } = new();

        public ConcurrentQueue<int> Writes { get; } = new();

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            Reads.Wait();
            if (Fails)
                throw new IOException("No space left on device");
            Writes.Enqueue(buffer.Length);
            foreach (string line in Encoding.UTF8.GetString(buffer).Split('\n', StringSplitOptions.RemoveEmptyEntries))
                Lines.Enqueue(JsonElement.Parse(line));
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                Reads.Dispose();
            base.Dispose(disposing);
        }
    }
}
