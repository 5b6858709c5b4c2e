using Tenet.Client.Calls;
using Tenet.Client.Past;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Usage;
using Tenet.Offline.Output;
using Tenet.Undo.Moments;

namespace Tenet.Ctl.Times;

/// <summary>Connects a command to the reading of the past: its flags, its endpoints, its progress line and its exit codes.</summary>
internal static class PastCalls
{
    /// <summary>Reads a flag's text. Null if the flag is not given.</summary>
    /// <exception cref="CommandException">The text is wrong.</exception>
    public static T? Read<T>(this Flag<string>? flag, Func<string, T> parse)
        where T : class
    {
        try
        {
            return flag is { IsGiven: true } ? parse(flag.Value) : null;
        }
        catch (FormatException wrong)
        {
            throw new CommandException(ExitCode.BadArguments, wrong.Message, wrong);
        }
    }

    /// <summary>Reads a flag that stands in for <c>--rev</c>. Null if it is not given.</summary>
    /// <exception cref="CommandException">Its text is wrong, or both flags are given.</exception>
    public static PastMoment? MomentOf(Flag<string> time, Flag<long> revision)
    {
        RequireOne(time, revision);
        return time.Read(MomentText.Parse);
    }

    /// <exception cref="CommandException">Both flags are given.</exception>
    public static void RequireOne(Flag one, Flag? other)
    {
        if (one.IsGiven && other is { IsGiven: true })
            throw new CommandException(ExitCode.BadArguments, $"`--{one.Name}` and `--{other.Name}` cannot be set at the same time, choose one");
    }

    /// <exception cref="CommandException">The past is not known or cannot be read, or a call failed.</exception>
    public static async Task<T> ReadPastAsync<T>(this Session session, Func<ClusterLink, Task<T>> read, bool isSerializable = false)
    {
        session.WritesWarnings = false;
        using ProgressLine progress = new(session.Console);
        try
        {
            return await read(new ClusterLink(session.Calls, session.Bounded, session.Cancellation)
            {
                Endpoints = session.Endpoints.Count > 1 ? [.. session.Addresses.Select(session.Calls.At)] : [session.Calls],
                IsSerializable = isSerializable,
                Progress = text => progress.Show(PrintedText.Sentence(text)),
            });
        }
        catch (UndoException refusal)
        {
            throw refusal.ToCommandException();
        }
        catch (CallException failure)
        {
            throw session.ToCommandException(failure);
        }
    }

    /// <summary>Resolves a moment, and names its point on standard error.</summary>
    /// <exception cref="CommandException">The moment is not known.</exception>
    public static async Task<PastPoint> AnnounceAsync(this Session session, KeySelector keys, PastMoment moment, bool isSerializable = false)
    {
        PastPoint point = await session.ReadPastAsync(
            async link => await new PointFinder(link, keys, await link.HeaderAsync(keys)).FindAsync(moment), isSerializable);
        session.Console.Error.Line($"Point: {point}");
        session.Console.Error.Flush();
        return point;
    }

    public static CommandException ToCommandException(this UndoException refusal) => new(
        refusal switch
        {
            { IsBadRequest: true } => ExitCode.BadArguments,
            { InnerException: IOException or UnauthorizedAccessException } => ExitCode.InputOutput,
            _ => ExitCode.Error,
        },
        refusal.Message,
        refusal);

    /// <summary>Says what a result lacks, after it was printed.</summary>
    /// <exception cref="CommandException">Changes were left out that may have been selected.</exception>
    public static void Report(this Omissions omissions, CommandConsole console)
    {
        console.Out.Flush();
        if (omissions.IsRestricted)
            console.Error.Line($"{Omissions.Restriction}.");
        if (omissions.UnknownAuthors is { } unknown)
            throw unknown.ToCommandException();
    }
}
