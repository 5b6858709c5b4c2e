using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Findings;

namespace Tenet.Ctl.Connection;

/// <summary>Words a failed connection for all of Tenet's own commands: the endpoint, the cause, and what to try. The texts are safe for a terminal.</summary>
internal static class ConnectionFailure
{
    /// <summary>Words a failed call. A refusal of a member has etcdctl's text.</summary>
    /// <param name="failure">The end of the call.</param>
    /// <param name="endpoints">The endpoints that the call may have gone to, and why each cannot be reached, if that is known.</param>
    /// <param name="context">The context that has the endpoints; null for none.</param>
    public static string Text(CallException failure, (string Url, ConnectionFault? Fault)[] endpoints, string? context)
    {
        ConnectionFault[] faults = [.. endpoints.Select(static one => one.Fault).OfType<ConnectionFault>()];
        ConnectionFault? last = ConnectionFault.Of(failure);
        if (last is not null && (faults.Length == endpoints.Length || !faults.Any(fault => fault.Endpoint == last.Endpoint)))
            return Text(faults.Prepend(last).DistinctBy(static fault => fault.Endpoint).OrderBy(static fault => fault.Endpoint, StringComparer.Ordinal), context);
        string[] silent = [.. endpoints.Where(static one => one.Fault is null).Select(static one => one.Url)];
        if (failure.Code != StatusCode.DeadlineExceeded || silent.Length == 0)
            return Text(failure);

        // An endpoint that is down does not explain why another has not answered.
        string silence = $"{(last is null ? Reason(failure) : CallErrors.DeadlineExceeded)}. No answer came in time from {Place(silent, context)}. "
            + "This needs a running member and a quorum: see 'tenetctl status', or raise --command-timeout";
        return faults.Length == 0 ? silence : $"{silence}. Also, tenetctl {Text(faults, context)}";
    }

    /// <summary>The same for a call to one endpoint.</summary>
    public static string Text(CallException failure) => ConnectionFault.Of(failure) is { } fault ? Text([fault], context: null) : Reason(failure);

    /// <summary>Endpoints with the same cause share a sentence.</summary>
    public static string Text(IEnumerable<ConnectionFault> faults, string? context) => string.Join(". ", faults
        .GroupBy(static fault => Reason(fault), static fault => fault.Endpoint)
        .Select((same, index) => $"{(index == 0 ? "cannot" : "Cannot")} connect to {Place(same, context)}: {same.Key}"));

    /// <summary>Why a call has failed, for a line that names the endpoint already. A failure of another kind has etcdctl's text.</summary>
    public static string Reason(CallException failure) => failure switch
    {
        _ when ConnectionFault.Of(failure) is { } fault => Reason(fault),
        { Code: StatusCode.DeadlineExceeded, InnerException: CallException { Code: not StatusCode.DeadlineExceeded } last } => $"{CallErrors.DeadlineExceeded}: {TerminalText.Safe(last.Message)}",
        _ => CallErrors.Text(failure),
    };

    private static string Place(IEnumerable<string> endpoints, string? context) =>
        TerminalText.Safe(string.Join(", ", endpoints.Select(Phrases.WithoutUrlSecrets)) + (context is null ? "" : $" (context {context})"));

    private static string Reason(ConnectionFault fault) => $"{TerminalText.Safe(fault.Cause)}. {Remedy(fault.Kind)}";

    private static string Remedy(FaultKind kind) => kind switch
    {
        FaultKind.NoServer => "Check that the member runs, and that --endpoints or --context names its client URL",
        FaultKind.WantsTls => "If this is a member's client port, write https:// and give --cacert. Its page /readyz says if it waits for its cluster",
        FaultKind.HasNoTls => "If the member runs without TLS, write http://. Its page /readyz says if it waits for its cluster",
        FaultKind.UnknownCa => "Give the cluster's CA with --cacert",
        FaultKind.BadServerCertificate => "Use an address that the member's certificate names, and check its dates and this machine's clock",
        FaultKind.NoClientCertificate => "Give --cert and --key, or a --context that has them",
        FaultKind.ExpiredClient => "Get a new one: in a cluster of tenet init, root makes it with `user issue`, and a running member renews its machine's",
        FaultKind.RefusedClient => "Check that --cert is from the cluster's CA and not revoked. The member's log says why",
        _ => "Check that this is a client URL and no peer URL, and the member's settings for TLS. Its log says more",
    };
}
