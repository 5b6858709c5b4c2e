using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Output;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.Wire;

namespace Tenet.Ctl.Pki;

/// <summary><c>user issue</c>. Each step can be repeated.</summary>
internal sealed class IssueCommand(FlagSet flags)
{
    private readonly Flag<IReadOnlyList<string>> _written = flags.List("prefix", [], "prefixes that the user may read and write");
    private readonly Flag<IReadOnlyList<string>> _read = flags.List("read-prefix", [], "prefixes that the user may read");
    private readonly Flag<string> _output = flags.Text("output", "", "directory for ca.crt, tls.crt, tls.key and connection.json (default: the user's name)");
    private readonly Flag<TimeSpan> _lifetime = flags.Duration("valid-for", TimeSpan.Zero, "lifetime of the certificate, such as 12h or 30d; 0 for that of the CA (default: as the last time, at first 0)");

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("issue <user name> [options]", "Makes a user with access to a prefix, and its client certificate")
        {
            Description = """
                Makes a user with access to a prefix, and its client certificate. It needs a cluster that tenet init has made.

                The prefixes are added to the role user:NAME. Without any, an existing user only gets new files. The private key is made here,
                anew each time. Earlier files go on working until `user revoke` or `user delete`.

                connection.json names the endpoints and the other files. Give it to `tenetctl context add`, or to Tenet.Client as ConnectionFile.
                """,
            Example = "tenetctl user issue shop --prefix /shop/ --valid-for 90d",
            CheckArguments = static arguments => arguments.Count == 1 ? null : "give the name of one user",
        };
        IssueCommand issue = new(command.Flags);
        command.Run = invocation => PkiCalls.RunAsync(globals, invocation, session => issue.RunAsync(session, invocation.Arguments[0]));
        return command;
    }

    private async Task<Report> RunAsync(Session session, string user)
    {
        Permission[] permissions = [.. Permissions(_read, Permission.Types.Type.Read), .. Permissions(_written, Permission.Types.Type.Readwrite)];
        if (_output.Value.Length == 0 && (user.AsSpan().ContainsAny('/', '\\') || user.StartsWith('.')))
            throw new CommandException(ExitCode.BadArguments, "this user's name cannot name a directory: give --output");
        ClusterRecord record = await session.AskAsync(Routes.PkiStatus, new PkiStatusRequest { User = user });
        var recorded = RecordedUser.Of(record, user);
        long seconds = _lifetime.IsGiven ? (long)Math.Ceiling(_lifetime.Value.TotalSeconds) : recorded.Seconds;
        if (recorded.NeedsStamp && record.Machines.Any(static machine => !machine.Revokes))
            await RequireStampingAsync(session, user);
        string[] endpoints = await VotersAsync(session);
        if (permissions.Length > 0)
            await UnlessAsync(EtcdErrors.UserNameNotFound, CheckOtherRightsAsync(session, user));
        try
        {
            using ClientFiles files = new(_output.Value.Length > 0 ? _output.Value : user);
            IssueRequest request = new() { User = user, PublicKey = ByteString.CopyFrom(files.PublicKeyOf(user)), Seconds = seconds };
            (IssueResponse issued, bool isNew) = await IssueAsync(session, request, mayAdd: permissions.Length > 0);
            if (!isNew && !_lifetime.IsGiven && recorded.MayBeForgotten)
                session.Console.Error.Line("warning: these files last as long as the CA. If this user had files that expired, the cluster has forgotten their lifetime: give --valid-for");
            await GrantAsync(session, user, permissions);
            return Written(user, files, files.Write(issued, endpoints), string.Join(',', endpoints));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.InputOutput, failure.Message, failure);
        }
    }

    private static async Task<string[]> VotersAsync(Session session)
    {
        MemberListResponse list = await session.AskAsync(Routes.MemberList, new MemberListRequest { Linearizable = true });
        string[] urls = [.. list.Members.Where(static member => !member.IsLearner).SelectMany(static member => member.ClientURLs).Order(StringComparer.Ordinal)];

        // A certificate names its user only over TLS.
        return Array.FindAll(urls, static url => EndpointAddress.UsesTls(url, hasTls: false)) is [_, ..] secure ? secure : urls;
    }

    /// <summary>A script's unset variable must not open all keys.</summary>
    private static IEnumerable<Permission> Permissions(Flag<IReadOnlyList<string>> prefixes, Permission.Types.Type access) =>
        prefixes.IsGiven && (prefixes.Value.Count == 0 || prefixes.Value.Contains(""))
            ? throw new CommandException(ExitCode.BadArguments, $"--{prefixes.Name} is empty. For all keys, use 'role grant-permission'")
            : prefixes.Value.Select(Bytes.Of).Select(prefix => new Permission { PermType = access, Key = prefix, RangeEnd = PrefixRange.EndOf(prefix) });

    /// <summary>Whoever names a prefix expects the files to open no more than that.</summary>
    private static async Task CheckOtherRightsAsync(Session session, string user)
    {
        if (!(await session.AskAsync(Routes.AuthStatus, new AuthStatusRequest())).Enabled)
            session.Console.Error.Line(session.InAdvice("warning: authentication is off, so these files open all keys until 'tenetctl auth enable'"));
        string[] roles = [.. (await session.AskAsync(Routes.UserGet, new AuthUserGetRequest { Name = user })).Roles];
        if (roles.Contains("root"))
            throw new CommandException(ExitCode.BadArguments, "this user has the role root, which no prefix limits. Choose another name, or leave the prefixes out");
        if (roles.Length > 0)
            session.Console.Error.Line($"warning: this user exists, and keeps the rights of its roles: {PrintedText.Name(string.Join(", ", roles))}");
    }

    private static async Task RequireStampingAsync(Session session, string user)
    {
        try
        {
            await session.AskAsync(Routes.PkiCheckRevoke, new RevokeRequest { User = user });
        }
        catch (CallException older) when (older.Code == StatusCode.Unimplemented)
        {
            throw new CommandException(ExitCode.BadFeature, "this member runs an older version, and the others would refuse its files for this user. Run this on an upgraded machine", older);
        }
    }

    /// <summary>The user is added only after the member has accepted everything else.</summary>
    private static async Task<(IssueResponse Issued, bool IsNew)> IssueAsync(Session session, IssueRequest request, bool mayAdd)
    {
        try
        {
            return (await session.AskAsync(Routes.PkiIssue, request), false);
        }
        catch (CallException missing) when (missing.Message == EtcdErrors.UserNameNotFound.Message)
        {
            if (!mayAdd)
                throw new CommandException(ExitCode.BadArguments, "there is no such user. To make it, give --prefix or --read-prefix", missing);
        }

        // The role of a deleted user of this name would bring its prefixes back.
        await UnlessAsync(EtcdErrors.RoleNameNotFound, session.AskAsync(Routes.RoleDelete, new AuthRoleDeleteRequest { Role = RoleOf(request.User) }));
        await session.AskAsync(Routes.UserAdd, new AuthUserAddRequest { Name = request.User, Options = new() { NoPassword = true } });
        return (await session.AskAsync(Routes.PkiIssue, request), true);
    }

    private static string RoleOf(string user) => $"user:{user}";

    private static async Task GrantAsync(Session session, string user, Permission[] permissions)
    {
        if (permissions.Length == 0)
            return;
        await UnlessAsync(EtcdErrors.RoleNameAlreadyExists, session.AskAsync(Routes.RoleAdd, new AuthRoleAddRequest { Name = RoleOf(user) }));
        foreach (Permission permission in permissions)
            await session.AskAsync(Routes.RoleGrantPermission, new AuthRoleGrantPermissionRequest { Name = RoleOf(user), Perm = permission });
        await session.AskAsync(Routes.UserGrantRole, new AuthUserGrantRoleRequest { User = user, Role = RoleOf(user) });
    }

    private static async Task UnlessAsync(EtcdError done, Task call)
    {
        try
        {
            await call;
        }
        catch (CallException refusal) when (refusal.Message == done.Message)
        {
            // The cluster is as wanted.
        }
    }

    private static Report Written(string user, ClientFiles files, DateTimeOffset expires, string endpoints)
    {
        (string Name, string Value)[] facts =
        [
            ("user", user), ("expires", PkiCalls.TimeText(expires.ToUnixTimeSeconds())), ("endpoints", endpoints),
            ("cacert", files.Ca), ("cert", files.Certificate), ("key", files.Key), ("file", files.Connection),
        ];
        return new Report
        {
            Simple = writer => Array.ForEach(facts, fact => writer.Line($"{fact.Name + ":",-11}{PrintedText.Name(fact.Value)}")),
            Json = json =>
            {
                json.BeginObject();
                Array.ForEach(facts, fact => json.Name(fact.Name).Text(fact.Value));
                json.EndObject();
            },
        };
    }
}
