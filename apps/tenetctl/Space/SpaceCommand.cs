using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Offline.Space;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.Wire;

namespace Tenet.Ctl.Space;

/// <summary><c>usage</c></summary>
internal static class SpaceCommand
{
    /// <summary>A member may have to read gigabytes from its disk.</summary>
    private static readonly TimeSpan CountTimeout = TimeSpan.FromMinutes(5);

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("usage [options] [prefix]", "Shows which prefixes and keys take the space and get the writes")
        {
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
            if (invocation.Arguments.Count > 1)
                throw new CommandException(ExitCode.BadArguments, "usage command takes at most one argument, the prefix");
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
        // This short call comes first, so that an endpoint that is down fails within the usual time.
        StatusResponse? status = await StatusAsync(session);
        CallOptions counting = globals.CommandTimeout.IsGiven ? session.Bounded : new() { Timeout = CountTimeout };
        SpaceReport report = await AskAsync(session, request, counting) is { } space ? new(space, isByWrites) : await ReadAsync(session, request, status, isByWrites);
        if (!SpaceAdvisor.IsNeeded(report.Space))
            return report;

        SpaceResponse? whole = report.Space;
        if (!request.Prefix.IsEmpty)
            whole = report.KnowsHistory ? await AskAsync(session, new(request) { Prefix = ByteString.Empty }, counting) : null;
        if (whole is null)
            return report with { Advice = SpaceAdvisor.WithoutPrefix };
        MemberListResponse members = await session.TryCallAsync(ClusterMethods.MemberList, new(), session.Bounded);
        bool isCorrupt = status is not null && PagedSpace.HasAlarm(status, AlarmType.Corrupt);
        if (isCorrupt)
            return report with { Advice = SpaceAdvisor.WhileCorrupt };
        if (whole.Decision is not { } decision || decision.Limits[0].IsFull || Raiser(decision, whole.Header.MemberId, members) is not { ClientURLs: [var url, ..] } raiser)
            return report with { Advice = await AdviseAsync(whole, endpoint: null, members.Members.Count) };

        // Only the member that has raised the alarm knows why.
        bool mayAsk = !session.Calls.ExposesLogin(url);
        (bool answers, SpaceResponse? its) = mayAsk ? await AskOneAsync(session, url, new(request) { Prefix = ByteString.Empty }, counting) : (false, null);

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

    private static async Task<SpaceReport> ReadAsync(Session session, SpaceRequest request, StatusResponse? status, bool isByWrites) => isByWrites
        ? throw new CommandException(ExitCode.BadFeature, "this member cannot tell the writes: it is etcd, an older Tenet or a gRPC proxy. Leave out --sort")
        : new(await PagedSpace.CountAsync(session, request, status), IsByWrites: false) { KnowsHistory = false };

    /// <returns>Null if no endpoint has the method.</returns>
    private static async Task<SpaceResponse?> AskAsync(Session session, SpaceRequest request, CallOptions options)
    {
        try
        {
            return await session.TryCallAsync(ClientMethod.Of(Routes.Space), request, options);
        }
        catch (CallException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            return await AskOthersAsync(session, request, options);
        }
    }

    /// <summary>In a mixed cluster, the answer must not depend on which endpoint had the turn.</summary>
    private static async Task<SpaceResponse?> AskOthersAsync(Session session, SpaceRequest request, CallOptions options)
    {
        foreach (string endpoint in session.Addresses.Count > 1 ? session.Addresses : [])
        {
            if (await AskOneAsync(session, endpoint, request, options) is (_, { } space))
                return space;
        }

        return null;
    }

    /// <returns>No count if it is down, or does not have the method.</returns>
    private static async Task<(bool Answers, SpaceResponse? Space)> AskOneAsync(Session session, string endpoint, SpaceRequest request, CallOptions options)
    {
        ClientInvoker member = session.Calls.At(endpoint);
        try
        {
            await member.UnaryAsync(ClusterMethods.MemberList, new(), session.Bounded, session.Cancellation);
            return (true, await member.UnaryAsync(ClientMethod.Of(Routes.Space), request, options, session.Cancellation));
        }
        catch (CallException failure) when (failure is UnavailableException or { Code: StatusCode.Unimplemented })
        {
            return (failure is not UnavailableException, null);
        }
    }

    /// <returns>Null if the user may not see it.</returns>
    private static async Task<StatusResponse?> StatusAsync(Session session)
    {
        try
        {
            return await session.TryCallAsync(MaintenanceMethods.Status, new(), session.Bounded);
        }
        catch (CallException failure) when (failure.Message == EtcdErrors.PermissionDenied.Message)
        {
            return null;
        }
    }
}
