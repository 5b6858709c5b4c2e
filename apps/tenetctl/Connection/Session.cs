using System.Runtime.CompilerServices;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Output;
using Tenet.Foundation.Net;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Findings;

namespace Tenet.Ctl.Connection;

/// <summary>The client for the global flags, and the output format.</summary>
internal sealed class Session : IAsyncDisposable
{
    private const string ApiVariable = "ETCDCTL_API";

    // grpc-go's clients never ping more often, because servers would close their connections.
    private static readonly TimeSpan PingPauseMin = TimeSpan.FromSeconds(10);

    private readonly GlobalFlags _flags;
    private readonly TenetClientOptions _options;
    private readonly WarningLog _log;

    /// <summary>True for a command that etcdctl has, and that keeps its texts.</summary>
    private readonly bool _isEtcdctls;
    private string? _failedMethod;

    /// <summary>Whether a failed attempt was logged. The sessions for single endpoints share it.</summary>
    private StrongBox<bool> _hasWarned = new();

    private Session(GlobalFlags flags, Invocation invocation, TenetClientOptions options)
    {
        _flags = flags;
        _options = options;
        _isEtcdctls = EtcdctlCommands.Has(invocation);
        Console = invocation.Console;
        Cancellation = invocation.Cancellation;
        _log = new(Console.Error, "etcd-client");
        options.AttemptFailed = Told;
        Client = Made(options);
        Display = new(OutputFormats.Parse(flags.WriteOut.Value), flags.Hex.Value, Console.Out, Console.OutputIsTerminal);
    }

    public CommandConsole Console { get; }

    public CancellationToken Cancellation { get; }

    public TenetClient Client { get; }

    public Outgoing Outgoing => _flags.Outgoing;

    public ClientInvoker Calls => Client.Invoker;

    public Display Display { get; }

    /// <summary>False for a command that expects some calls to fail, and explains the others itself.</summary>
    public bool WritesWarnings { get; set; } = true;

    /// <summary>True for a command that knows what to do about a learner's refusal, which then gets no warning.</summary>
    public bool ExpectsLearner { get; set; }

    /// <summary>The endpoints from DNS or from the flags, without white space.</summary>
    public IReadOnlyList<string> Endpoints { get; private init; } = [];

    /// <summary>The endpoints from <c>--endpoints</c>, without white space.</summary>
    public IReadOnlyList<string> NamedEndpoints => _flags.NamedEndpoints;

    /// <summary>For a question about the cluster: " (context NAME)", or nothing without a context.</summary>
    public string ContextNote => _flags.UsedContext is { } context ? $" (context {TerminalText.Safe(context)})" : "";

    /// <summary>The endpoints that the client uses, with the voters that it may go on to. Those without a scheme have one if the flags ask for TLS.</summary>
    public IReadOnlyList<string> Addresses => [.. _options.Endpoints];

    /// <summary>The user from the flags. Empty for a token, whose user only the cluster knows, and null if the flags name none.</summary>
    public string? UserName => _options.User ?? (_options.Token is null ? null : "");

    /// <summary>Options for the calls of a command that ends by itself.</summary>
    public CallOptions Bounded => new() { Timeout = _flags.CommandTimeout.Value };

    /// <summary>Options for the calls of a command that runs until it is stopped: a lock, an election or a mirror.</summary>
    public static CallOptions Endless => CallOptions.None;

    /// <summary>Options for a call that usually takes longer than the default timeout. A timeout that the user has given still counts.</summary>
    public CallOptions Slow(TimeSpan standard) => _flags.CommandTimeout.IsGiven ? Bounded : new() { Timeout = standard };

    /// <summary>Reads variables and flags, queries DNS if requested, and creates the client. It does not connect yet.</summary>
    /// <exception cref="CommandException">The flags contradict each other, or name something that does not exist.</exception>
    public static Task<Session> OpenAsync(GlobalFlags flags, Invocation invocation, params string[] knownVariables) => OpenAsync(flags, invocation, isForOneMember: false, knownVariables);

    /// <summary>The same. On a machine of a cluster, calls go on to the other voters when its own member cannot answer, unless the command is about one member.</summary>
    /// <exception cref="CommandException">The flags contradict each other, or name something that does not exist.</exception>
    public static Task<Session> OpenAsync(GlobalFlags flags, Invocation invocation, bool isForOneMember, params string[] knownVariables) =>
        OpenAsync(flags, invocation, isForOneMember, boundsClient: false, knownVariables);

    /// <summary>The same, with the command's timeout for the calls that <see cref="Client"/> makes by itself. They have the dial timeout otherwise, as etcdctl's login has.</summary>
    /// <exception cref="CommandException">The flags contradict each other, or name something that does not exist.</exception>
    public static Task<Session> OpenBoundedAsync(GlobalFlags flags, Invocation invocation) => OpenAsync(flags, invocation, isForOneMember: false, boundsClient: true, []);

    private static async Task<Session> OpenAsync(GlobalFlags flags, Invocation invocation, bool isForOneMember, bool boundsClient, string[] knownVariables)
    {
        CommandConsole console = invocation.Console;
        // Most scripts set this variable, which once chose between two versions of the API.
        string[] known = flags.Variables[ApiVariable] is "3" ? [.. knownVariables, ApiVariable] : knownVariables;
        flags.ReadVariables(new WarningLog(console.Error), known);
        ContextChoice.Complete(flags, console.Error);

        // What was set aside is said before the command acts.
        console.Error.Flush();
        if (flags.Debug.Value)
        {
            foreach (Flag flag in flags.All.All.Where(flag => flag != flags.Context).OrderBy(static flag => flag.Name, StringComparer.Ordinal))
                console.Error.Line($"{GlobalFlags.VariableName(flag)}={Shown(flags, flag)}");
            if (flags.UsedContext is { } context)
                console.Error.Line($"{ContextChoice.Variable}={context}");
        }

        IReadOnlyList<string> endpoints = await EndpointDiscovery.FindAsync(flags, invocation) is { Count: > 0 } found ? found : flags.NamedEndpoints;
        TlsFiles tls = TlsFiles.Of(flags);
        UserFlags user = UserFlags.Of(flags, console);
        TenetClientOptions options = Options(flags, isForOneMember ? endpoints : [.. endpoints, .. flags.OtherEndpoints], tls, user);
        if (boundsClient)
            options.CallTimeout = TimeSpan.FromMilliseconds(Math.Clamp(flags.CommandTimeout.Value.TotalMilliseconds, 1, int.MaxValue));
        return new(flags, invocation, options) { Endpoints = endpoints };
    }

    /// <summary>Free text is hidden unless it is listed here, so a new flag leaks nothing.</summary>
    private static string Shown(GlobalFlags flags, Flag flag) => flag switch
    {
        _ when flag == flags.Endpoints => $"[{string.Join(',', flags.Endpoints.Value.Select(Phrases.WithoutUrlSecrets))}]",
        _ when flag == flags.User => flag.ValueText.Split(':')[0],
        Flag<string> { Name: not ("cacert" or "cert" or "key" or "write-out" or "discovery-srv" or "discovery-srv-name"), Value.Length: > 0 } => "***",
        _ => flag.ValueText,
    };

    /// <summary>Gets the same session for a single endpoint. As with <see cref="ClientInvoker.AtListed"/>, a login does not lose its TLS there.</summary>
    public Session At(string endpoint, Invocation invocation) => new(_flags, invocation, WithEndpoints([endpoint])) { Endpoints = [endpoint], _hasWarned = _hasWarned };

    /// <summary>
    /// Creates a client for another cluster, or another client for this one: with the timeouts and limits from the flags, but its own
    /// credentials.
    /// </summary>
    public TenetClient ClientFor(string endpoint, TlsFiles tls, UserFlags user) => Made(Options(_flags, [endpoint], tls, user));

    /// <summary>Creates another client for the same cluster, with its own connections. It writes no warnings.</summary>
    public TenetClient AnotherClient() => Made(WithEndpoints(Addresses));

    /// <summary>Creates another client for the same cluster, without a user.</summary>
    public TenetClient AnonymousClient() => Made(Options(_flags, Addresses, TlsFiles.Of(_flags), new(null, null, null)));

    /// <summary>Sends a request, by default within the command's timeout.</summary>
    /// <exception cref="CommandException">The call failed. The warning about it has been written.</exception>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions? options = null)
        where TRequest : class
        where TResponse : class
    {
        try
        {
            return await TryCallAsync(method, request, options);
        }
        catch (CallException exception)
        {
            throw ToCommandException(exception);
        }
    }

    /// <summary>Converts a failed call to the exception that ends the command.</summary>
    /// <param name="exception">The failure.</param>
    /// <param name="exitCode">The exit code, unless no client could be created.</param>
    /// <param name="wrap">Formats the message.</param>
    public CommandException ToCommandException(CallException exception, int exitCode = ExitCode.Error, Func<string, string>? wrap = null)
    {
        string text = TextOf(exception);

        // In etcdctl's commands, only the warning has the cause.
        if (_isEtcdctls && !_hasWarned.Value && ConnectionFault.Of(exception) is not null)
            Console.Error.Line($"warning: {Explain(exception)}");

        // etcdctl's error is the same for a write that was never sent.
        if (_isEtcdctls && exception is OutcomeUnknownException and not AnswerLostException)
            Console.Error.Line("warning: the write may have been applied, or may still be. Running the command again could apply it twice");
        return IsConnecting(exception) ? new(ExitCode.BadConnection, text, exception) : new(exitCode, wrap?.Invoke(text) ?? text, exception);
    }

    /// <summary>Words a failed call: as etcdctl does for its commands, and with endpoint, cause and remedy for Tenet's own.</summary>
    public string TextOf(CallException failure) => _isEtcdctls ? CallErrors.Text(failure) : Explain(failure);

    /// <summary>Warns if no endpoint takes a connection.</summary>
    public Task CheckConnectionAsync(CancellationToken cancellation) => ConnectionCheck.WarnAsync(_flags, Addresses, TlsFiles.Of(_flags), _flags.UsedContext, Console.Error, cancellation);

    /// <inheritdoc cref="PrintedConnection.InAdvice"/>
    public string InAdvice(string text) => PrintedConnection.InAdvice(_flags, text);

    /// <summary>For a command whose work has no time limit: fails unless a member answers within the command's timeout. A refusal is an answer too.</summary>
    /// <exception cref="CommandException">No member has answered.</exception>
    public async Task RequireMemberAsync(int exitCode)
    {
        bool writesWarnings = WritesWarnings;
        WritesWarnings = false;
        try
        {
            await TryCallAsync(ClusterMethods.MemberList, new());
        }
        catch (CallException failure)
        {
            if (failure.Code == StatusCode.DeadlineExceeded || ConnectionFault.Of(failure) is not null)
                throw ToCommandException(failure, exitCode);
        }
        finally
        {
            WritesWarnings = writesWarnings;
        }
    }

    /// <summary>Sends a request, by default within the command's timeout. The caller handles the failure. The warning about it has been written.</summary>
    /// <exception cref="CallException">The call failed.</exception>
    public Task<TResponse> TryCallAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions? options = null)
        where TRequest : class
        where TResponse : class
    {
        _failedMethod = null;
        return Calls.UnaryAsync(method, request, options ?? Bounded, Cancellation);
    }

    public ValueTask DisposeAsync() => Client.DisposeAsync();

    /// <summary>
    /// True if no client could be created: the user was not authenticated, or the endpoint could not be asked for a token.
    /// </summary>
    private bool IsConnecting(CallException exception) =>
        _options.User is not null && (exception.Message == EtcdErrors.AuthFailed.Message || _failedMethod == AuthMethods.Authenticate.Path);

    /// <summary>Words a failed call with endpoint, cause and remedy.</summary>
    public string Explain(CallException failure)
    {
        string text = ConnectionFailure.Text(failure, [.. Calls.Pool.InUse.Select(static one => (one.Channel.Endpoint, ConnectionFault.Of(one.LastFailure)))], _flags.UsedContext);
        bool missesContext = _flags.UnusedContext is not null && ConnectionFault.Of(failure) is { Kind: not FaultKind.NoServer };
        return missesContext ? $"{text}. The {_flags.UnusedContext}. For a new member, add it to the context's file, or run `user issue` again" : text;
    }

    private void Told(FailedAttempt attempt)
    {
        _failedMethod = attempt.Method;
        if (!WritesWarnings || (ExpectsLearner && FailureKinds.IsLearner(attempt.Error)))
            return;
        // Tenet's own commands name the cause in their error.
        if (!_isEtcdctls && !_flags.Debug.Value && ConnectionFault.Of(attempt.Error) is not null)
            return;
        // Streams are reopened without a warning.
        if (attempt.Method == WatchMethods.Watch.Path || attempt.Method == LeaseMethods.LeaseKeepAlive.Path)
            return;
        // The commands explain the refusals of Tenet's own services themselves.
        if (attempt.Method.StartsWith("/tenetpb.", StringComparison.Ordinal) && attempt.Error.Code is StatusCode.Unimplemented or StatusCode.OutOfRange)
            return;
        _hasWarned.Value = true;
        _log.WriteAttempt("warn", "retrying of unary invoker failed", attempt.Attempt, CallErrors.Full(attempt.Error));
    }

    private TenetClient Made(TenetClientOptions options)
    {
        options.LimitsFirstLogin = true;
        try
        {
            return new(options, _flags.Debug.Value ? new DebugLog(_log) : null);
        }
        catch (ArgumentException exception)
        {
            throw new CommandException(ExitCode.BadConnection, exception.Message, exception);
        }
    }

    private TenetClientOptions WithEndpoints(IReadOnlyList<string> endpoints)
    {
        TenetClientOptions options = Options(_flags, endpoints, TlsFiles.Of(_flags), new(_options.User, _options.Password, _options.Token));
        options.KeepsLoginsSecret = Calls.KeepsLoginsSecret;
        return options;
    }

    private static TenetClientOptions Options(GlobalFlags flags, IReadOnlyList<string> endpoints, TlsFiles files, UserFlags user)
    {
        ClientTls? tls = files.Open();
        // Endpoints without a scheme use TLS if the flags say so.
        bool secure = tls is not null;
        TimeSpan dialTimeout = flags.DialTimeout.Value == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : flags.DialTimeout.Value;
        return new()
        {
            Endpoints = [.. endpoints.Select(
                endpoint => secure && !endpoint.Contains("://", StringComparison.Ordinal) && !endpoint.StartsWith("unix", StringComparison.Ordinal) ? "https://" + endpoint : endpoint)],
            OrdersEndpoints = endpoints.Count > 1 && flags.OtherEndpoints.Count > 0,
            Tls = tls?.Options,
            TlsSource = tls,
            Outgoing = flags.Outgoing,
            User = user.User,
            Password = user.Password,
            Token = user.Token,
            // The load of `check perf` should cost this process little CPU time.
            InlineContinuations = true,
            DialTimeout = dialTimeout,
            CallTimeout = dialTimeout,
            KeepAliveTime = flags.KeepAliveTime.Value < PingPauseMin ? PingPauseMin : flags.KeepAliveTime.Value,
            KeepAliveTimeout = flags.KeepAliveTimeout.Value,
            SendBytesMax = flags.MaxRequestBytes.Value is > 0 and <= int.MaxValue ? (int)flags.MaxRequestBytes.Value : 2 * 1024 * 1024,
            ReceiveBytesMax = flags.MaxReceiveBytes.Value is > 0 and <= int.MaxValue ? (int)flags.MaxReceiveBytes.Value : int.MaxValue,
        };
    }
}
