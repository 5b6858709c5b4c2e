using Google.Protobuf;
using Tenet.Client;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Pki;
using Tenet.Offline.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Space;

/// <summary><c>quota</c> and its sub-commands.</summary>
internal static class QuotaCommands
{
    private const string Unimplemented = "this endpoint has no quotas for prefixes: it is etcd, an older Tenet or a gRPC proxy";

    public static Command Create(GlobalFlags globals) =>
        new Command("quota <subcommand>", "Limits the bytes and the keys below a prefix") { Group = CommandGroups.Space }.Add(Set(globals), List(globals), Delete(globals));

    private static Command Set(GlobalFlags globals)
    {
        Command command = new("set [options] <prefix>", "Sets the limits of a prefix. A limit that is not given stays as it is")
        {
            Description = """
                Sets the limits of a prefix. A limit that is not given stays as it is. A full prefix refuses new keys.
                Deletions and other writes go on, and no key is deleted. It needs root.
                """,
            Example = "  tenetctl quota set /registry/events/ --bytes 500MiB --keys 100000",
            CheckArguments = OnePrefix,
        };
        QuotaFlags limits = new(command.Flags);
        command.Run = invocation =>
        {
            limits.Check();
            return PkiCalls.RunAsync(globals, invocation, session => SetAsync(session, Keys.Bytes.Of(invocation.Arguments[0]), limits), Unimplemented);
        };
        return command;
    }

    private static Command List(GlobalFlags globals) => new("list", "Lists the quotas, and how full they are")
    {
        Example = "tenetctl quota list",
        Run = invocation => PkiCalls.RunAsync(globals, invocation, ListAsync, Unimplemented),
    };

    private static Command Delete(GlobalFlags globals) => new("delete <prefix>", "Deletes the quota of a prefix. Its keys stay")
    {
        Example = "tenetctl quota delete /registry/events/",
        CheckArguments = OnePrefix,
        Run = invocation => PkiCalls.RunAsync(globals, invocation, session => DeleteAsync(session, Keys.Bytes.Of(invocation.Arguments[0])), Unimplemented),
    };

    private static string? OnePrefix(IReadOnlyList<string> arguments) => arguments is [{ Length: > 0 }] ? null : "give one prefix that is not empty";

    private static Quotas QuotasOf(Session session) => new(session.Calls, session.Bounded);

    private static async Task<Report> SetAsync(Session session, ByteString prefix, QuotaFlags limits)
    {
        Quotas quotas = QuotasOf(session);
        IReadOnlyList<QuotaFill> all = await quotas.FillsAsync(session.Cancellation);
        PrefixQuota old = all.FirstOrDefault(other => other.Quota.Prefix == prefix)?.Quota ?? new() { Prefix = prefix };
        QuotaFill fill = await quotas.PutAsync(limits.ApplyTo(old), session.Cancellation);
        return Listed([fill], QuotaReport.FillOf(fill) switch
        {
            > 1 => "The prefix is already over its quota. Its keys stay, and new ones are refused.",
            1 => "The prefix is full. New keys are refused.",
            _ when !fill.IsCounted => "The member still counts the prefix, and refuses no write until then. See 'tenetctl quota list'.",
            _ => null,
        });
    }

    private static async Task<Report> ListAsync(Session session)
    {
        IReadOnlyList<QuotaFill> fills = await QuotasOf(session).FillsAsync(session.Cancellation);
        return Listed(fills, fills.Count == 0 ? "No prefix has a quota." : null);
    }

    private static async Task<Report> DeleteAsync(Session session, ByteString prefix)
    {
        await QuotasOf(session).RemoveAsync(prefix, session.Cancellation);
        return Listed([], $"Quota of {SpaceText.Name(prefix)} deleted");
    }

    private static Report Listed(IReadOnlyList<QuotaFill> fills, string? note) => new()
    {
        Simple = writer =>
        {
            foreach (string line in QuotaReport.Table(fills).Skip(1))
                writer.Line(line);
            if (note is not null)
                writer.Line(note);
        },
        Json = json => QuotaReport.Json(json, fills),
    };
}
