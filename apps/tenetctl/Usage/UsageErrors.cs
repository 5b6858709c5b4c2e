using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Usage;

/// <summary>Explains why a member did not answer a call of <c>tenetpb.Usage</c>.</summary>
internal static class UsageErrors
{
    /// <summary>True if asking again does not help.</summary>
    public static bool IsRefusal(CallException exception) => exception is PlainLoginException or { Code: StatusCode.Unimplemented } || NeedsRoot(exception);

    /// <summary>Gets the reason as one line that is safe for a terminal.</summary>
    public static string Text(CallException exception) => exception switch
    {
        { Code: StatusCode.Unimplemented } => "this member cannot tell who uses it: it is etcd, an older Tenet or a gRPC proxy",
        _ when NeedsRoot(exception) => "permission denied: this needs a user with the root role, see --user",
        _ => PrintedText.Sentence(ConnectionFailure.Reason(exception)),
    };

    /// <exception cref="CommandException">The password is wrong, and would be so at every endpoint.</exception>
    public static void ThrowIfLoginFailed(CallException exception)
    {
        if (exception.Message == EtcdErrors.AuthFailed.Message)
            throw new CommandException(ExitCode.BadConnection, exception.Message, exception);
    }

    /// <summary>Gets an invocation whose sessions write no warnings. <see cref="Text"/> says what they would.</summary>
    public static Invocation WithoutWarnings(Invocation invocation, CancellationToken cancellation) =>
        new(invocation.Command, new(Stream.Null, Stream.Null, Stream.Null), cancellation);

    private static bool NeedsRoot(CallException exception) => exception.Code == StatusCode.PermissionDenied || exception.Message == EtcdErrors.UserNameIsEmpty.Message;
}
