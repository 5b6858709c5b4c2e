using Tenet.CommandLine;
using Tenet.Ctl.Output;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Pki;

/// <summary><c>token</c> and its sub-commands.</summary>
internal static class TokenCommands
{
    public static Command Create(GlobalFlags globals) =>
        new Command("token <subcommand>", "Manages the tokens with which machines join") { Group = CommandGroups.Cluster, YieldsAbbreviations = true }
            .Add(Make(globals), List(globals), Revoke(globals));

    private static Command Make(GlobalFlags globals)
    {
        Command command = new("create", "Prints a new token for tenet join. It gives full access, to any number of machines")
        {
            Example = "tenetctl token create --ttl 1d",
        };
        Flag<TimeSpan> lifetime = command.Flags.Duration("ttl", TimeSpan.FromHours(1), "time after which the token expires");
        command.Run = invocation => PkiCalls.RunAsync(globals, invocation, async session =>
        {
            CreateTokenResponse made = await session.AskAsync(Routes.PkiCreateToken, new CreateTokenRequest { Seconds = (long)Math.Ceiling(lifetime.Value.TotalSeconds) });
            return new Report
            {
                Simple = writer => writer.Line(made.Token),
                Json = json => json.BeginObject().Name("id").Text(made.Id).Name("expires").Text(PkiCalls.TimeText(made.Expires)).Name("token").Text(made.Token).EndObject(),
            };
        });
        return command;
    }

    private static Command List(GlobalFlags globals) => new("list", "Lists the IDs of the tokens, and when they expire")
    {
        Example = "tenetctl token list",
        Run = invocation => PkiCalls.RunAsync(globals, invocation, async session => Listed(await session.AskAsync(Routes.PkiStatus, new PkiStatusRequest()))),
    };

    private static Command Revoke(GlobalFlags globals) => new("revoke <id or token>", "Revokes a token. Machines that have joined with it stay")
    {
        Example = "tenetctl token revoke 3f9a1c07",
        CheckArguments = static arguments => arguments.Count == 1 ? null : "give one ID of 'tenetctl token list', or one token",
        Run = invocation => PkiCalls.RunAsync(globals, invocation, async session =>
        {
            string id = invocation.Arguments[0].Split('.') is [_, var part, ..] ? part : invocation.Arguments[0];
            return Listed(await session.AskAsync(Routes.PkiRevokeToken, new RevokeTokenRequest { Id = id })) with { Simple = writer => writer.Line($"Token {id} revoked"), Table = null };
        }),
    };

    private static string StateOf(RecordedToken token) => token.Expires > DateTimeOffset.UtcNow.ToUnixTimeSeconds() ? "expires" : "expired";

    internal static Report Listed(ClusterRecord record) => new()
    {
        Simple = writer =>
        {
            foreach (RecordedToken token in record.Tokens)
                writer.Line($"{token.Id} {StateOf(token)} {PkiCalls.TimeText(token.Expires)}");
        },
        Table = () => [["ID", "state", "time"], .. record.Tokens.Select(static token => (string[])[token.Id, StateOf(token), PkiCalls.TimeText(token.Expires)])],
        Json = json =>
        {
            json.BeginArray();
            foreach (RecordedToken token in record.Tokens)
                json.BeginObject().Name("id").Text(token.Id).Name("expires").Text(PkiCalls.TimeText(token.Expires)).EndObject();
            json.EndArray();
        },
    };
}
