using System.Text.Json;
using Tenet.Client.Calls;
using Tenet.Client.Past;
using Tenet.Client.Past.Reading;
using Tenet.Protocol.Errors;
using Tenet.WebConsole.Undoing;

namespace Tenet.WebConsole;

/// <summary>
/// Reads the past, plans and writes for the page, with the code of <c>tenetctl</c> and the calls of the page's user. It keeps nothing between two requests:
/// the page holds a plan, and sends it back to have it written.
/// </summary>
/// <param name="bodyBytesMax">The largest request.</param>
/// <param name="allowanceBytes">What the keys of one request may take; null if they may go to temporary files.</param>
internal sealed class ConsoleUndo(int bodyBytesMax, long? allowanceBytes)
{
    private const long AllowanceBytesMax = 64_000_000;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TurnMax = TimeSpan.FromMinutes(30);

    // For the process, because members in one process share its memory. A write does not wait for somebody's search of the archive.
    private static readonly SemaphoreSlim LongTurns = new(2);
    private static readonly SemaphoreSlim ShortTurns = new(1);

    private static readonly Dictionary<string, Route> Routes = new(StringComparer.Ordinal)
    {
        [ConsoleSite.Undo + "moment"] = new(ShortTurns, PastAnswers.MomentAsync),
        [ConsoleSite.Undo + "point"] = new(LongTurns, PastAnswers.PointAsync),
        [ConsoleSite.Undo + "state"] = new(LongTurns, PastAnswers.StateAsync),
        [ConsoleSite.Undo + "history"] = new(LongTurns, PastAnswers.HistoryAsync),
        [ConsoleSite.Undo + "difference"] = new(LongTurns, PastAnswers.DifferenceAsync),
        [ConsoleSite.Undo + "rollback"] = new(LongTurns, PlanAnswers.RollbackAsync),
        [ConsoleSite.Undo + "inverse"] = new(ShortTurns, PlanAnswers.InverseAsync),
        [ConsoleSite.Undo + "outlook"] = new(ShortTurns, PlanAnswers.OutlookAsync),
        [ConsoleSite.Write] = new(ShortTurns, PlanAnswers.WriteAsync),
    };

    /// <summary>A change takes about 1,000 bytes on its way, beside its key and its value.</summary>
    private readonly PageLimits _limits = new(bodyBytesMax, ChangesMax: (int)((allowanceBytes ?? AllowanceBytesMax) / 1000));

    public static ConsoleUndo ForTool { get; } = new(64 << 20, allowanceBytes: null);

    /// <summary>A request holds two values of the largest size in base64. A list that grows needs three times its size for a moment.</summary>
    public static ConsoleUndo ForMember(long heapBytes, long requestBytesMax) =>
        new((int)Math.Clamp(3 * requestBytesMax, 2 << 20, 64 << 20), Math.Clamp(heapBytes / 24, 4_000_000, AllowanceBytesMax));

    public static bool Serves(string method, string path) => method == "POST" && Routes.ContainsKey(path);

    /// <summary>The refusal for a request that declares a body above the limit; null for any other.</summary>
    public ConsoleReply? RefuseLength(long? declaredBytes) => declaredBytes > _limits.BodyBytesMax ? ConsoleReply.Refusal(413, 8, PageRequest.TooLarge) : null;

    /// <summary>Answers a request for which <see cref="Serves"/> is true, as <see cref="AnswerLines"/>.</summary>
    /// <exception cref="OperationCanceledException">The page has gone, or is too slow.</exception>
    public async Task AnswerAsync(string path, Stream body, Stream answer, ICallInvoker calls, CallOptions options, CancellationToken cancellation)
    {
        Route route = Routes[path];
        using CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using AnswerLines lines = new(answer, ended);
        if (!await route.Turns.WaitAsync(WaitMax, cancellation))
        {
            await lines.FailAsync(StatusCode.ResourceExhausted, "The console is busy with other requests. Try again, or use tenetctl.");
            return;
        }

        try
        {
            ended.CancelAfter(WaitMax);
            using JsonDocument request = await PageRequest.ReadAsync(body, _limits, ended.Token);
            ended.CancelAfter(TurnMax);
            ClusterLink link = new(calls, options with { Timeout = options.Timeout ?? WaitMax }, ended.Token)
            {
                Allowance = allowanceBytes is { } bytes ? new(bytes) : null,
                Progress = lines.Report,
            };
            await lines.AccompanyAsync(Task.Run(() => route.Answer(new PageRequest(request.RootElement) { Limits = _limits }, link, lines), CancellationToken.None));
        }
        catch (Exception failure) when (CodeOf(failure) is { } code)
        {
            await lines.FailAsync(code, failure.Message);
        }
        finally
        {
            route.Turns.Release();
        }
    }

    private static StatusCode? CodeOf(Exception failure) => failure switch
    {
        CallException call => call.Code,
        FormatException or JsonException or UndoException { IsBadRequest: true } => StatusCode.InvalidArgument,
        UndoException => StatusCode.FailedPrecondition,
        _ => null,
    };

    private sealed record Route(SemaphoreSlim Turns, Func<PageRequest, ClusterLink, AnswerLines, Task> Answer);
}
