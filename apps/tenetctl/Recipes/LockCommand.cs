using Tenet.Client;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Processes;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Recipes;

/// <summary><c>lock</c></summary>
internal sealed class LockCommand(GlobalFlags globals, FlagSet flags)
{
    private const long StandardSeconds = 10;

    /// <summary>The value that etcd's client uses for an invalid number of seconds.</summary>
    private const long FallbackSeconds = 60;

    /// <summary>A timer takes no more.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromDays(45);

    private readonly Flag<long> _seconds = flags.Integer("ttl", StandardSeconds, "timeout for session");
    private readonly Flag<TimeSpan> _wait = flags.Duration("wait", TimeSpan.Zero, "give up with exit code 75 if the lock is still taken after this time; 0 means at once (default: wait for ever)");
    private readonly Flag<bool> _stopsOnLoss = flags.Switch("stop-on-loss", false, "has no effect: a lost lock always stops the command");
    private readonly Flag<bool> _who = flags.Switch("who", false, "do not take the lock, but list who holds it and the locks below its name, and who waits");

    /// <summary>etcdctl's flags that stood behind the name of the command.</summary>
    private readonly List<Flag> _late = [];

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("lock <lockname> [exec-command arg1 arg2 ...]", "Acquires a named lock")
        {
            Group = CommandGroups.Concurrency,
            Description = """
                Acquires a named lock, and holds it while the command runs, or else until Ctrl+C. The exit code is the command's.

                Put -- before the command, so that it gets its own flags. It inherits --context.

                If the lock is lost, the command and its children get SIGTERM, and SIGKILL 5 s later. The exit code is then 76.
                """,
            Example = """
                tenetctl lock /app/locks/deploy -- ./deploy.sh
                tenetctl lock /app/locks/report --wait 0 -- ./report.sh --daily
                tenetctl lock /app/locks/ --who
                """,
        };
        LockCommand locking = new(globals, command.Flags);
        command.CheckFlag = locking.CheckPlace;
        command.Run = locking.RunAsync;
        return command;
    }

    private static async Task<int> HoldAsync(Session session, HeldLock held, CancellationToken interrupted)
    {
        RangeResponse own = await session.CallAsync(KvMethods.Range, new() { Key = Keys.Bytes.Of(held.Key) }, Session.Endless);
        if (own.Kvs.Count == 0)
            throw new CommandException(ExitCode.Error, "lock lost on init");

        // etcdctl prints an empty value here, and scripts read that.
        own.Kvs[0].Value = Google.Protobuf.ByteString.Empty;
        session.Display.Show(KeyReports.Get(own));
        await Waiting.HoldAsync("session expired", held.Lost, interrupted);
        return ExitCode.Success;
    }

    private static void Warn(CommandConsole console, string warning)
    {
        console.Error.Line($"warning: {warning}");
        console.Error.Flush();
    }

    /// <summary>
    /// Behind the command's name, etcdctl takes its own flags and refuses all others. So scripts may have the first kind there, and none has the second.
    /// Its <c>-h</c> runs nothing and ends with 0, which no script means.
    /// </summary>
    private string? CheckPlace(Flag flag, int argumentsBefore)
    {
        if (argumentsBefore < 2)
            return null;
        _late.Add(flag);
        bool isRefused = flag.Name == "help" || flag == globals.Context || flag == _wait || flag == _stopsOnLoss || flag == _who;
        return isRefused ? $"--{flag.Name} stands behind the command's name. If it is the command's, put -- before the command. If it is tenetctl's, move it before the command" : null;
    }

    private async Task<int> RunAsync(Invocation invocation)
    {
        Check(invocation.Arguments);

        // An unset variable must not hold the lock for ever.
        if (invocation.ArgumentsBeforeDash > 0 && invocation.Arguments.Count == 1)
            throw new CommandException(ExitCode.BadArguments, "there is no command after --. To hold the lock without one, leave -- out");
        Interruption.Prepare();
        foreach (Flag flag in _late.Distinct())
            Warn(invocation.Console, $"--{flag.Name} is taken as a flag of tenetctl, and the command does not get it. To pass it on, put -- before the command");
        await using Session session = await (_wait.IsGiven ? Session.OpenBoundedAsync(globals, invocation) : Session.OpenAsync(globals, invocation));
        string name = invocation.Arguments is [var first, ..] ? first : "";
        if (_who.Value)
            return await LockQueues.ShowAsync(session, name);
        using Interruption interruption = new(session.Cancellation);
        string[] command = [.. invocation.Arguments.Skip(1)];
        await using HeldLock held = await AcquireAsync(session, name, command, interruption.Token);
        return command.Length > 0
            ? await RunAsync(session, name, held, command, interruption.Token)
            : await HoldAsync(session, held, interruption.Token);
    }

    private void Check(IReadOnlyList<string> arguments)
    {
        if (arguments.Count == 0 && !_who.Value)
            throw new CommandException(ExitCode.BadArguments, "lock takes a lock name argument and an optional command to execute");
        if (_wait.Value < TimeSpan.Zero || _wait.Value > WaitMax)
            throw new CommandException(ExitCode.BadArguments, $"--wait must be between 0 and {WaitMax.Days}d. To wait for ever, leave it out");
        if (_who.Value && (arguments.Count > 1 || _wait.IsGiven))
            throw new CommandException(ExitCode.BadArguments, "--who takes no lock, so it takes only a name");
    }

    private async Task<HeldLock> AcquireAsync(Session session, string name, string[] command, CancellationToken interrupted)
    {
        LockOptions options = new()
        {
            TimeToLive = TimeSpan.FromSeconds(_seconds.Value > 0 ? _seconds.Value : FallbackSeconds),
            TryTimeout = _wait.Value,
            // The command's arguments may have secrets.
            Holder = LockHolder.Running(command is [var program, ..] ? Path.GetFileName(program) : CommandTree.Name),
        };
        Locks locks = session.Client.Locks;
        if (!_wait.IsGiven)
            return await Waiting.ForAsync(session, () => locks.AcquireAsync(name, options, interrupted));
        return await Waiting.ForAsync(session, () => locks.TryAcquireAsync(name, options, interrupted))
            ?? throw new CommandException(OwnExitCode.LockTaken, $"the lock {GoQuote.Text(name)} is held{await LockQueues.ByWhomAsync(session, name)}");
    }

    private async Task<int> RunAsync(Session session, string name, HeldLock held, string[] command, CancellationToken interrupted)
    {
        if (interrupted.IsCancellationRequested)
            throw new CommandException(ExitCode.Error, Waiting.Canceled);
        if (held.Lost.IsCancellationRequested)
            throw new CommandException(OwnExitCode.LockLost, "the command was not started, because the lock was lost");
        (string, string?)[] variables = [("ETCD_LOCK_KEY", held.Key), ("ETCD_LOCK_REV", $"{held.FencingRevision}"), .. ContextChoice.ForChild(globals, session.Endpoints)];
        Task<ChildResult> running = ChildProcess.RunAsync(session.Console, command, variables, held.Lost);
        await ((Task)running).WaitAsync(held.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (held.Lost.IsCancellationRequested)
        {
            // This may be the thread that cancels the token. Output that nobody reads must not keep it from stopping the command.
            await Task.Yield();
            Warn(session.Console, $"the lock {GoQuote.Text(name)} is lost, and another client may take it. Stopping the command");
            await running;
            throw new CommandException(OwnExitCode.LockLost, "the command was stopped, because the lock was lost");
        }

        ChildResult result = await running;
        return result.Problem is { } problem ? throw new CommandException(result.ExitCode, problem) : ExitCode.Success;
    }
}
