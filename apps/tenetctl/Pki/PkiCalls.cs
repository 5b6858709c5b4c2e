using System.Globalization;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Pki;

/// <summary>The methods of <c>tenetpb.Pki</c>, and the frame of the commands on the cluster's record.</summary>
internal static class PkiCalls
{
    private const string Unimplemented = "this needs a cluster that 'tenet init' has made; the endpoint is etcd, a proxy or an older Tenet";

    public static ClientMethod<PkiStatusRequest, ClusterRecord> Status { get; } = ClientMethod.Of<PkiStatusRequest, ClusterRecord>("/tenetpb.Pki/Status");

    public static ClientMethod<CreateTokenRequest, CreateTokenResponse> CreateToken { get; } = ClientMethod.Of<CreateTokenRequest, CreateTokenResponse>("/tenetpb.Pki/CreateToken");

    public static ClientMethod<RevokeTokenRequest, ClusterRecord> RevokeToken { get; } = ClientMethod.Of<RevokeTokenRequest, ClusterRecord>("/tenetpb.Pki/RevokeToken");

    public static ClientMethod<IssueRequest, IssueResponse> Issue { get; } = ClientMethod.Of<IssueRequest, IssueResponse>("/tenetpb.Pki/Issue");

    public static ClientMethod<RevokeRequest, Enforcement> Revoke { get; } = ClientMethod.Of<RevokeRequest, Enforcement>("/tenetpb.Pki/Revoke");

    public static ClientMethod<RevokeRequest, Enforcement> CheckRevoke { get; } = ClientMethod.Of<RevokeRequest, Enforcement>("/tenetpb.Pki/CheckRevoke");

    public static ClientMethod<RotateRequest, ClusterRecord> Rotate { get; } = ClientMethod.Of<RotateRequest, ClusterRecord>("/tenetpb.Pki/Rotate");

    public static ClientMethod<RetireRequest, ClusterRecord> Retire { get; } = ClientMethod.Of<RetireRequest, ClusterRecord>("/tenetpb.Pki/Retire");

    public static string? NoArguments(IReadOnlyList<string> arguments) => arguments.Count > 0 ? "this command takes no arguments" : null;

    public static string TimeText(long seconds) => DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    public static Task<TResponse> AskAsync<TRequest, TResponse>(this Session session, ClientMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class
        => session.TryCallAsync(method, request, session.Bounded);

    public static async Task<int> RunAsync(GlobalFlags globals, Invocation invocation, Func<Session, Task<Report>> run, string unimplemented = Unimplemented)
    {
        await using Session session = await Session.OpenAsync(globals, invocation);

        // Checked first, because a change cannot be taken back.
        if (session.Display.Format is not (OutputFormat.Simple or OutputFormat.Json))
            throw OutputFormats.Unsupported(session.Display.Format);
        session.WritesWarnings = false;
        try
        {
            session.Display.Show(await run(session));
            return ExitCode.Success;
        }
        catch (CallException failure)
        {
            throw failure.Code switch
            {
                StatusCode.Unimplemented => new CommandException(ExitCode.BadFeature, unimplemented, failure),
                StatusCode.FailedPrecondition or StatusCode.NotFound or StatusCode.InvalidArgument => new CommandException(ExitCode.Error, failure.Message, failure),
                StatusCode.DeadlineExceeded => session.ToCommandException(failure, wrap: static text => $"{text}. This needs a running member and a quorum: see 'tenetctl status'"),
                _ => session.ToCommandException(failure),
            };
        }
    }
}
