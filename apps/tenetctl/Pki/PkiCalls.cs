using System.Globalization;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Pki;

/// <summary>The frame of the commands on the cluster's record.</summary>
internal static class PkiCalls
{
    private const string Unimplemented = "this needs a cluster that 'tenet init' has made; the endpoint is etcd, a proxy or an older Tenet";

    public static string TimeText(long seconds) => DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    public static Task<TResponse> AskAsync<TRequest, TResponse>(this Session session, Route<TRequest, TResponse> route, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
        => session.TryCallAsync(ClientMethod.Of(route), request, session.Bounded);

    public static async Task<int> RunAsync(GlobalFlags globals, Invocation invocation, Func<Session, Task<Report>> run, string unimplemented = Unimplemented)
    {
        await using Session session = await Session.OpenAsync(globals, invocation);

        // Checked first, because a change cannot be taken back.
        session.Display.RequireOwnFormat();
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
                _ => session.ToCommandException(failure),
            };
        }
    }
}
