using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past;
using Tenet.Client.Past.Reading;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Times;
using Tenet.Foundation.Text;
using Tenet.Offline.Output;
using Tenet.Offline.Space;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.Wire;
using KeyValue = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Ctl.Space;

/// <summary>Counts the current keys of a member that cannot count them itself, by reading them at one revision.</summary>
internal static class PagedSpace
{
    private const int AttemptsMax = 5;

    /// <summary>Progress for a log, where a line cannot be replaced.</summary>
    private const long LineMilliseconds = 5_000;

    /// <param name="session">The member.</param>
    /// <param name="request">What to count.</param>
    /// <param name="status">The member's status; null if it is not known.</param>
    /// <exception cref="Client.Calls.CallException">A call failed.</exception>
    public static async Task<SpaceResponse> CountAsync(Session session, SpaceRequest request, StatusResponse? status)
    {
        SpaceResponse space = await CountAsync(session, SpaceQuery.Of(request));
        if (status is not null)
            (space.DatabaseBytes, space.DatabaseBytesInUse, space.QuotaBytes) = (status.DbSize, status.DbSizeInUse, Math.Max(0, status.DbSizeQuota));
        space.HasNoSpaceAlarm = status is not null && HasAlarm(status, AlarmType.Nospace);
        return space;
    }

    public static bool HasAlarm(StatusResponse status, AlarmType alarm) => status.Errors.Any(error => error.Contains($"alarm:{alarm}", StringComparison.OrdinalIgnoreCase));

    private static async Task<SpaceResponse> CountAsync(Session session, SpaceQuery query)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await ReadAsync(session, query);
            }
            catch (UndoException refusal)
            {
                throw refusal.ToCommandException();
            }
            catch (RevisionCompactedException) when (attempt < AttemptsMax)
            {
                Tell(session.Console, "A compaction has removed the revision that was being read. Starting again.");
            }
            catch (RevisionCompactedException failure)
            {
                throw new CommandException(ExitCode.Error, $"the history was compacted {AttemptsMax} times before all keys were read. Name a prefix with fewer keys", failure);
            }
        }
    }

    private static async Task<SpaceResponse> ReadAsync(Session session, SpaceQuery query)
    {
        ByteString start = query.Prefix.IsEmpty ? KeyRanges.Zero : query.Prefix;
        ByteString end = PrefixRange.EndOf(query.Prefix);
        RangeResponse all = await session.TryCallAsync(KvMethods.Range, new() { Key = start, RangeEnd = end, CountOnly = true }, session.Bounded);
        Tell(session.Console, $"This member cannot count its keys itself. Reading {SpaceText.Keys(all.Count)} at revision {all.Header.Revision}.");

        SpaceTally tally = new(query);
        using ProgressLine progress = new(session.Console);
        (long keys, long bytes, long shownAt) = (0, 0, Environment.TickCount64);
        long pause = session.Console.ErrorIsTerminal ? 0 : LineMilliseconds;
        ClusterLink link = new(session.Calls, session.Bounded, session.Cancellation);
        await foreach (KeyValue pair in new KeyPages(link, new(start, end)).ReadAsync(link.Checked(all.Header).Revision))
        {
            int size = pair.CalculateSize();
            tally.Add(pair.Key.Span, new SpaceAmounts(1, size, 0, 0));
            (keys, bytes) = (keys + 1, bytes + size);
            if (Environment.TickCount64 - shownAt <= pause)
                continue;
            shownAt = Environment.TickCount64;
            string text = $"Read {SpaceText.Number(keys)} of {SpaceText.Keys(all.Count)}, {ByteCounts.Format(bytes)}";
            if (session.Console.ErrorIsTerminal)
                progress.Show(text);
            else
                Tell(session.Console, text);
        }

        SpaceResponse space = tally.Finish();
        space.Header = all.Header;
        return space;
    }

    private static void Tell(CommandConsole console, string text)
    {
        console.Error.Line(text);
        console.Error.Flush();
    }
}
