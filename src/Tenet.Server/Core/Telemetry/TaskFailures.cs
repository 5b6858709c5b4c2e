using System.Collections.Concurrent;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Findings;

/// <summary>The periodic tasks whose last run has failed. Any thread.</summary>
internal sealed class TaskFailures(ILog log, TimeProvider clock) : IFindingRules
{
    /// <summary>An election fails some runs, and they succeed afterwards.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, Streak> _failing = new();

    /// <summary>Logs each cause once, however long it lasts.</summary>
    public void Report(string task, string line, Exception failure)
    {
        if (failure.Message != _failing.GetValueOrDefault(task)?.Cause)
            log.Warn(line, new LogField("error", failure.Message));
        Note(task, line, failure);
    }

    /// <summary>For a task that has a log line of its own.</summary>
    public void Note(string task, string line, Exception failure)
    {
        long now = clock.GetTimestamp();
        _failing[task] = new Streak(line, failure.Message, _failing.GetValueOrDefault(task)?.FirstAt ?? now, now);
    }

    public void Clear(string task) => _failing.TryRemove(task, out _);

    public IEnumerable<Symptom> Look() => _failing
        .Where(task => clock.GetElapsedTime(task.Value.FirstAt, task.Value.LastAt) >= Lasting)
        .OrderBy(static task => task.Key, StringComparer.Ordinal)
        .Select(static task => new Symptom(Failing(task.Key, task.Value)));

    private static Finding Failing(string task, Streak streak) => Finding.Of(
        "task-failing", Levels.Warning, "A background task keeps failing",
        $"{Phrases.Sentence(streak.Line)} The cause: {streak.Cause}",
        "Remove the cause. The member tries again by itself, but it may wait a minute or more between tries.", task);

    private sealed record Streak(string Line, string Cause, long FirstAt, long LastAt);
}
