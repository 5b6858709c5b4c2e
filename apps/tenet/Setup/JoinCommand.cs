using System.Diagnostics;
using Tenet.App.Machines;
using Tenet.CommandLine;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;
using Tenet.Server.Plans;

namespace Tenet.App.Setup;

/// <summary><c>tenet join</c>.</summary>
internal sealed class JoinCommand(FlagSet flags, MemberRunner runMember)
{
    private const int TokenFileCharactersMax = 1 << 20;
    private const int NameDigits = 6;

    private static readonly TimeSpan AskingTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly SetupFlags _setup = new(flags);
    private readonly Flag<string> _tokenFile = flags.Text("token-file", "", "file with the token, or - for standard input. Other users can see a token on the command line");
    private readonly Flag<TimeSpan> _timeout = flags.Duration("timeout", TimeSpan.FromSeconds(15), "how long to try again while no member can admit this machine");

    public static Command Create(MemberRunner runMember)
    {
        Command command = new("join <token>", "Makes this machine a member of a cluster that tenet init has founded")
        {
            Description = $"""
                Makes this machine a member of a cluster that tenet init has founded.

                The token comes from tenet init or tenetctl token create. It is sent only to a member with the CA that it names. The machine gets
                its certificates, the key of the archive and the cluster's settings. It joins as a learner, and votes when it has caught up.
                With --standby it stays a learner, for tenet take-over.
                The command can be repeated, and never overwrites data. It applies new flags, and restarts the service for them.

                {SetupFlags.MoreFlags}
                """,
            Example = "tenet join \"$TOKEN\"\ntenet join \"$TOKEN\" --name n2 --host n2.example.com",
            Group = CommandGroups.Machines,
        };
        command.Run = new JoinCommand(command.Flags, runMember).RunAsync;
        return command;
    }

    private async Task<int> RunAsync(Invocation invocation)
    {
        JoinToken token = ReadToken(invocation);
        using Interruption interruption = new(invocation.Cancellation);
        using Installation installation = new(_setup);
        installation.Open(() => token.Addresses.Select(OwnAddress.Toward).FirstOrDefault(static address => address is not null));
        SetupFacts facts = installation.Facts(SetupOrder.Join, null);
        if (SetupDecision.Of(facts) is SetupStep.AskCluster)
            facts = facts with { IsConfirmed = await BelongsAsync(installation.Machine.Files, token, interruption.Token) };
        switch (SetupDecision.Of(facts))
        {
            case Refusal refusal:
                throw refusal.ToException();
            case SetupStep.Join join:
                await installation.BeginAsync(join);
                await installation.AsMemberAsync(() => JoinAsync(installation, token, interruption.Token));
                await installation.StageSettingsAsync();
                await installation.RequireArchiveAsync(installation.Staged, mustBeOwn: _setup.Given().ContainsKey("backup-url"), interruption.Token);
                await installation.SwitchAsync(interruption.Token);
                break;
            default:
                await installation.UpdateAsync(token.Addresses, interruption.Token);
                break;
        }

        interruption.Dispose();
        return await new FirstStart(installation, _setup, invocation, runMember).RunAsync(installation.WhatIsKept());
    }

    /// <summary>
    /// A container repeats its command for years, also while the others are down. For any other token, an equal CA proves nothing: a restored or forced
    /// cluster has it too, and this data would bring the old one back.
    /// </summary>
    private static async Task<bool> BelongsAsync(PkiDirectory files, JoinToken token, CancellationToken cancellation)
    {
        if (files.Text(MachineLayout.TokenId) == token.Id && StoredVerdict.Read(files).Standing != Standing.Removed)
            return true;
        if (files.Record is not { } own)
            return false;
        OtherMachines others = new(files, own, TimeProvider.System) { Timeout = AskingTimeout };
        Answer?[] answers = await Task.WhenAll(token.Addresses.Select(address => others.AskAsync(address.ToString(), new JoinRequest(), cancellation)));
        return answers.Where(static answer => answer is { IsCurrent: true }).MaxBy(static answer => answer!.Revision) is { KnowsCaller: true };
    }

    private JoinToken ReadToken(Invocation invocation)
    {
        if (invocation.Arguments.Count != (_tokenFile.IsGiven ? 0 : 1))
            throw new CommandException(ExitCode.BadArguments, "give one token, or --token-file. 'tenetctl token create' on a member makes one");
        return JoinToken.Find(_tokenFile.IsGiven ? ReadTokenFile() : invocation.Arguments[0])
            ?? throw new CommandException(ExitCode.BadArguments, "this is no token, or a part of it is missing. A token begins with tenet1. and ends with a port");
    }

    private string ReadTokenFile()
    {
        if (_tokenFile.Value.Length == 0)
            return "";
        using StreamReader file = new(_tokenFile.Value == "-" ? Console.OpenStandardInput() : File.OpenRead(_tokenFile.Value));
        char[] text = new char[TokenFileCharactersMax];
        return new string(text, 0, file.ReadBlock(text));
    }

    private async Task JoinAsync(Installation installation, JoinToken token, CancellationToken cancellation)
    {
        JoinRequest request = new() { TokenId = token.Id, TokenSecret = token.Secret, Machine = installation.Staged.Identity() };

        // A key that has had a certificate may have leaked. It stays until the cluster has admitted the next one.
        bool changesKeys = installation.Staged.Files.Read(MachineLayout.PeerCertificate) is not null || installation.Staged.Files.Record is not null;
        if (changesKeys)
            (request.FormerKey, request.Machine.Key) = (request.Machine.Key, installation.Staged.Certificates.StageKey(record: null));
        if (!installation.IsConfigured && !_setup.Given().ContainsKey("name"))
            request.OtherName = $"{request.Machine.Name}-{request.Machine.Key[..NameDigits]}";
        JoinResponse admitted = await AskAnyAsync(token, request, cancellation);
        if (installation.Staged.Files.Record is { } own && !own.Ca.EarlierPins.Append(own.Ca.Pin).Intersect([token.Pin, .. admitted.Record.Ca.EarlierPins]).Any())
            throw new Refusal.OtherCluster(_setup.Directory).ToException();
        installation.Draft(admitted.Settings, admitted.Record.Machines.First(machine => machine.PeerUrl == request.Machine.PeerUrl).Name);
        installation.FollowArchive(admitted.Settings);
        installation.StageKeys(admitted.ArchiveKeys.ToByteArray());

        PkiDirectory files = installation.Staged.Files;
        files.Store(new FoundingMark(admitted.ClusterId, ""));
        files.Store(admitted.Record);
        files.Write(MachineLayout.TokenId, token.Id);
        if (changesKeys)
            installation.Staged.Certificates.ChangeKeys(admitted.Record, DateTimeOffset.UtcNow);
        installation.Staged.Certificates.Renew(admitted.Record, DateTimeOffset.UtcNow);
    }

    private async Task<JoinResponse> AskAnyAsync(JoinToken token, JoinRequest request, CancellationToken cancellation)
    {
        for (Stopwatch waited = Stopwatch.StartNew(); ; await Task.Delay(Pause, cancellation))
        {
            List<string> refusals = [];
            bool mayPass = false;
            foreach (Uri address in token.Addresses)
            {
                (JoinResponse response, bool isMember) = await AskAsync(address, token, request, cancellation);
                if (isMember && !response.IsTransient)
                    return response.Refusal.Length == 0 ? response : throw new IOException(response.Refusal);
                refusals.Add($"{address.Authority}: {response.Refusal}");
                mayPass |= response.IsTransient;
            }

            if (!mayPass || waited.Elapsed > _timeout.Value)
                throw new IOException($"no member has admitted this machine:\n  {string.Join("\n  ", refusals)}");
        }
    }

    private static async Task<(JoinResponse Response, bool IsMember)> AskAsync(Uri address, JoinToken token, JoinRequest request, CancellationToken cancellation)
    {
        async Task<(JoinResponse, bool)> TalkAsync(JoinConnection server) => server.ProblemWith(token.Pin, DateTimeOffset.UtcNow) is { } problem
            ? (new JoinResponse { Refusal = $"{problem}. The token was not sent" }, false)
            : (await server.AskAsync(request), true);
        try
        {
            return await JoinConnection.CallAsync(ServiceVariables.OfCommand, address, null, AskingTimeout, TalkAsync, cancellation);
        }
        catch (IOException failure)
        {
            return (new JoinResponse { Refusal = failure.Message, IsTransient = true }, false);
        }
    }
}
