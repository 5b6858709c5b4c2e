using System.Globalization;
using System.Net;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Endpoints;
using Tenet.Ctl.Output;
using Tenet.Foundation.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Usage;

/// <summary><c>disconnect</c></summary>
internal static class DisconnectCommand
{
    private const string Forms = "user:NAME, cert:COMMON-NAME or address:IP";

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("disconnect <caller>", "Closes a caller's connections to the members with given endpoints")
        {
            ArgumentsWanted = $"disconnect command needs one caller: {Forms}",
            Group = CommandGroups.Health,
            Description = $"""
                Closes a caller's connections to the members with given endpoints, which ends its calls and watches.

                The caller is a name as `tenetctl top` shows it: {Forms}.
                Put it in single quotes if it has escapes such as \x1b. A backslash is written as \\.

                Clients usually reconnect at once. To keep one out, first change the user's password (`user passwd`) or revoke its roles
                (`user revoke-role`), put its certificate on the members' --client-crl-file, or block its address in a firewall.

                If authentication is enabled, it needs the root role. Members of etcd cannot do this.
                """,
            Example = "tenetctl disconnect user:batch-job --cluster",
        };
        ClusterEndpoints endpoints = new(command.Flags);
        command.Run = async invocation =>
        {
            DisconnectRequest request = new() { Caller = Caller(invocation.RequireArgument()) };
            await using Session session = await Session.OpenAsync(globals, invocation);
            // Checked first, because closing cannot be undone.
            session.Display.RequireOwnFormat();
            Invocation calls = globals.Debug.Value ? invocation : UsageErrors.WithoutWarnings(invocation, invocation.Cancellation);
            List<EndpointAnswer<DisconnectResponse>> answers = [];
            int exitCode = ExitCode.Success;
            foreach (string endpoint in await endpoints.ListAsync(session))
            {
                await using Session one = session.At(endpoint, calls);
                try
                {
                    answers.Add(new(PrintedText.Name(endpoint), await one.TryCallAsync(ClientMethod.Of(Routes.Disconnect), request, one.Bounded)));
                }
                catch (CallException exception)
                {
                    UsageErrors.ThrowIfLoginFailed(exception);
                    invocation.Console.Error.Line($"Failed to disconnect at endpoint {PrintedText.Name(endpoint)} ({UsageErrors.Text(exception)}). The caller may still be connected there");
                    exitCode = ExitCode.Error;
                }
            }

            session.Display.Show(Closed(PrintedText.Name(request.Caller.Span), answers));
            return exitCode;
        };
        return command;
    }

    private static ByteString Caller(string caller)
    {
        if (caller.Split(':', 2) is not [("user" or "cert" or "address") and string kind, { Length: > 0 } who])
            throw new CommandException(ExitCode.BadArguments, $"{GoQuote.Text(caller)} is not a caller: use {Forms}");
        if (kind == "address" && who != "local" && (who.StartsWith('[') || !IPAddress.TryParse(who, out _)))
            throw new CommandException(ExitCode.BadArguments, $"{GoQuote.Text(who)} is not an IP address: give it without a port or brackets");
        byte[] name = PrintedText.TryParse(caller) ?? throw new CommandException(ExitCode.BadArguments, @"the caller has an invalid escape: write a backslash as \\");
        return UnsafeByteOperations.UnsafeWrap(name);
    }

    private static Report Closed(string caller, List<EndpointAnswer<DisconnectResponse>> answers) => new()
    {
        Simple = writer =>
        {
            foreach ((string endpoint, DisconnectResponse answer) in answers)
                writer.Line(string.Create(CultureInfo.InvariantCulture, $"Closed {answer.Connections} connection{(answer.Connections == 1 ? "" : "s")} of {caller} at {endpoint}"));
        },
        Json = json =>
        {
            json.BeginArray();
            foreach ((string endpoint, DisconnectResponse answer) in answers)
            {
                json.BeginObject().Name("endpoint").Text(endpoint).Name("member_id").Text(HexId.Text(answer.Header?.MemberId ?? 0));
                json.Name("caller").Text(caller).Name("connections").Number(answer.Connections).EndObject();
            }

            json.EndArray();
        },
    };
}
