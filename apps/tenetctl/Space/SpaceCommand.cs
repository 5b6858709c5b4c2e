using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past;
using Tenet.Client.Space;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Times;
using Tenet.Offline.Space;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.Wire;

namespace Tenet.Ctl.Space;

/// <summary><c>usage</c></summary>
internal static class SpaceCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("usage [options] [prefix]", "Shows which prefixes and keys take the space and get the writes")
        {
            ArgumentsWanted = "usage command takes at most one argument, the prefix",
            Group = CommandGroups.Space,
            YieldsAbbreviations = true,
            Description = $"""
                Shows keys, bytes and writes for each sub-prefix, and the largest and most rewritten keys. Near a limit of quota, memory or disk, it
                also says what would free how much, with the commands. It changes nothing. Root also sees how live data grows, and how full the
                quotas of prefixes are.

                {SpaceFlags.Columns}

                It counts only keys that the user may read. From etcd it reads all keys page by page, and history and writes stay unknown.
                """,
            Example = """
                  # What takes the space?
                  tenetctl usage

                  # Which namespaces of Kubernetes write the most events?
                  tenetctl usage /registry/events/ --sort writes
                """,
        };
        SpaceFlags flags = new(command.Flags);
        command.Run = async invocation =>
        {
            SpaceRequest request = flags.RequestFor(invocation.Arguments is [var prefix] ? prefix : "");
            await using Session session = await Session.OpenAsync(globals, invocation, isForOneMember: true);
            session.WritesWarnings = globals.Debug.Value;
            OutputFormat format = session.Display.Format;
            if (format is OutputFormat.Fields or OutputFormat.Protobuf)
                throw OutputFormats.Unsupported(format);
            try
            {
                (await ReportAsync(session, globals, request, flags.IsByWrites)).Write(session.Console.Out, asJson: format == OutputFormat.Json);
                return ExitCode.Success;
            }
            catch (CallException failure)
            {
                throw session.ToCommandException(failure, wrap: text => failure.Code == StatusCode.PermissionDenied ? $"{text}: name a prefix that this user may read" : text);
            }
        };
        return command;
    }

    private static async Task<SpaceReport> ReportAsync(Session session, GlobalFlags globals, SpaceRequest request, bool isByWrites)
    {
        CallOptions counting = globals.CommandTimeout.IsGiven ? session.Bounded : SpaceReader.Counting;
        SpaceReader reader = new(session.Calls, session.Bounded, counting, session.Cancellation) { MayRead = !isByWrites };
        SpaceCount count = await CountAsync(reader, request, session.Console);
        SpaceReport report = new(count.Space, isByWrites) { KnowsHistory = count.KnowsHistory };
        if (!SpaceAdvisor.IsNeeded(report.Space))
            return report;

        SpaceResponse? whole = report.Space;
        if (!request.Prefix.IsEmpty)
            whole = report.KnowsHistory ? await reader.AskAsync(new(request) { Prefix = ByteString.Empty }) : null;
        if (whole is null)
            return report with { Advice = SpaceAdvisor.WithoutPrefix };
        MemberListResponse members = await session.TryCallAsync(ClusterMethods.MemberList, new(), session.Bounded);
        if (count.IsCorrupt)
            return report with { Advice = SpaceAdvisor.WhileCorrupt };
        if (whole.Decision is not { } decision || decision.Limits[0].IsFull || Raiser(decision, whole.Header.MemberId, members) is not { ClientURLs: [var url, ..] } raiser)
            return report with { Advice = await AdviseAsync(whole, endpoint: null, members.Members.Count) };

        // Only the member that has raised the alarm knows why.
        bool mayAsk = !session.Calls.ExposesLogin(url);
        (bool answers, SpaceResponse? its) = mayAsk ? await reader.AskOneAsync(url, new(request) { Prefix = ByteString.Empty }) : (false, null);

        // A command for the whole cluster would wait for a member that is down.
        SpaceAdvice advice = await AdviseAsync(its ?? whole, its is null ? null : url, answers ? members.Members.Count : 1);
        string note = $"Member {SpaceText.Name(ByteString.CopyFromUtf8(raiser.Name))} has raised the alarm, and " + (answers, its) switch
        {
            _ when !mayAsk => $"cannot be asked: {CallErrors.NoTls(url)}.",
            (false, _) => "does not answer. If it is down, a leader with space ends its alarm after 10 s.",
            (_, null) => "cannot say why. Check its quota.",
            _ => "says:",
        };
        return report with { Advice = advice with { Findings = [note, .. advice.Findings] } };

        async Task<SpaceAdvice> AdviseAsync(SpaceResponse counted, string? endpoint, int reachable)
        {
            ByteString? sample = SpaceAdvisor.BulkOf(counted) is { } bulk ? await FirstValueAsync(session, bulk.Name) : null;
            return new SpaceAdvisor(new(globals, endpoint), counted, report.KnowsHistory, reachable, sample).Advise();
        }
    }

    private static Member? Raiser(SpaceDecision decision, ulong asked, MemberListResponse members) =>
        members.Members.FirstOrDefault(member => member.ID != asked && decision.AlarmMembers.Contains(member.ID));

    /// <returns>Null if it cannot be read.</returns>
    private static async Task<ByteString?> FirstValueAsync(Session session, ByteString prefix)
    {
        try
        {
            RangeRequest first = new() { Key = prefix, RangeEnd = PrefixRange.EndOf(prefix), Limit = 1, Serializable = true };
            return (await session.TryCallAsync(KvMethods.Range, first, session.Bounded)).Kvs.FirstOrDefault()?.Value;
        }
        catch (CallException)
        {
            return null;
        }
    }

    private static async Task<SpaceCount> CountAsync(SpaceReader reader, SpaceRequest request, CommandConsole console)
    {
        using PagingLines progress = new(console);
        try
        {
            return await reader.CountAsync(request, progress);
        }
        catch (UnsupportedException refusal)
        {
            throw new CommandException(ExitCode.BadFeature, "this member cannot tell the writes: it is etcd, an older Tenet or a gRPC proxy. Leave out --sort", refusal);
        }
        catch (UndoException refusal)
        {
            throw refusal.ToCommandException();
        }
        catch (RevisionCompactedException failure)
        {
            throw new CommandException(ExitCode.Error, $"the history was compacted {PagedSpace.AttemptsMax} times before all keys were read. Name a prefix with fewer keys", failure);
        }
    }
}
