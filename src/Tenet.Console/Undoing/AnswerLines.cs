using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Tenet.Protocol.Errors;

namespace Tenet.WebConsole.Undoing;

/// <summary>
/// An answer in the form of the gateway's streams. Lines have <c>progress</c> or an <c>item</c>, and the last one has <c>end</c> or is an error. An answer
/// without such a line is incomplete.
/// </summary>
/// <param name="output">The body of the response.</param>
/// <param name="ended">Ends the work. It is cancelled here if the page does not read.</param>
internal sealed class AnswerLines(Stream output, CancellationTokenSource ended) : IDisposable
{
    private const int PieceBytes = 32 << 10;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SendMax = TimeSpan.FromSeconds(30);

    private readonly ArrayBufferWriter<byte> _unsent = new();
    private readonly SemaphoreSlim _writing = new(1);
    private volatile string _progress = "";
    private bool _hasEnded;

    public void Report(string progress) => _progress = progress;

    /// <summary>Sends the progress until the work has ended. Only a write shows that the page has gone.</summary>
    public async Task AccompanyAsync(Task work)
    {
        try
        {
            while (!await EndsWithinAsync(work, ProgressInterval))
                await WriteAsync("result", json => json.WriteString("progress", _progress), isUrgent: true);
        }
        catch
        {
            await ended.CancelAsync();
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await work;
    }

    public Task ItemAsync(Action<Utf8JsonWriter> fields) => WriteAsync("result", json => json.WriteObject("item", fields), isUrgent: false);

    public Task EndAsync(ulong clusterId, Action<Utf8JsonWriter> fields) => WriteAsync("result", isUrgent: true, isLast: true, fields: json =>
    {
        json.WriteObject("header", header => header.WriteString("cluster_id", clusterId.ToString(CultureInfo.InvariantCulture)));
        json.WriteObject("end", fields);
    });

    public Task FailAsync(StatusCode code, string message) => WriteAsync("error", isUrgent: true, isLast: true, fields: json =>
    {
        json.WriteNumber("code", (int)code);
        json.WriteString("message", message);
    });

    public void Dispose() => _writing.Dispose();

    private static async Task<bool> EndsWithinAsync(Task work, TimeSpan limit)
    {
        await work.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return work.IsCompleted;
    }

    private async Task WriteAsync(string name, Action<Utf8JsonWriter> fields, bool isUrgent, bool isLast = false)
    {
        await _writing.WaitAsync(ended.Token);
        try
        {
            // Progress can fall due while the work writes its last line.
            if (_hasEnded)
                return;
            Append(name, fields);
            _hasEnded = isLast;
            if (isUrgent || _unsent.WrittenCount >= PieceBytes)
                await SendAsync();
        }
        finally
        {
            _writing.Release();
        }
    }

    private void Append(string name, Action<Utf8JsonWriter> fields)
    {
        using (Utf8JsonWriter json = new(_unsent))
        {
            json.WriteStartObject();
            json.WriteObject(name, fields);
            json.WriteEndObject();
        }

        _unsent.Write("\n"u8);
    }

    private async Task SendAsync()
    {
        using CancellationTokenSource stalled = new(SendMax);
        await using CancellationTokenRegistration end = stalled.Token.Register(ended.Cancel);
        await output.WriteAsync(_unsent.WrittenMemory, ended.Token);
        await output.FlushAsync(ended.Token);
        _unsent.ResetWrittenCount();
    }
}
